import Model
import Wire

extension DisposablePaths {
    /// The marks are a label of the service, so setting one replaces no task, and every client can do it.
    package static let label = "conclave.disposable-volumes"

    /// What the label's value must be, for an error's advice.
    package static let example = "absolute paths in the container, separated by commas, such as /cache,/var/spool"

    /// The paths in the label's value, which separates them by commas.
    package static func paths(in value: String?) -> [String] {
        (value ?? "").split(separator: ",").map(String.init)
    }

    /// Changes the marks among a service's labels.
    package static func change(_ labels: inout StringMap, adding added: [String], removing removed: [String] = []) {
        let kept = Set(paths(in: labels[label]).map(PlaceName.normalised)).subtracting(
            removed.map(PlaceName.normalised))
        let marks = kept.union(added.map(PlaceName.normalised))
        labels[label] = marks.isEmpty ? nil : marks.sorted().joined(separator: ",")
    }

    /// Whether `path` can stand in the label.
    package static func isValid(_ path: String) -> Bool { PlaceName(path).isPath && Mount.isPlainPath(path) }
}

extension VolumeRules {
    /// Whether the unnamed volume at `target` is disposable, however many replicas its service has.
    package func disposes(of target: String) -> Bool { keepsNone || DisposablePaths.include(target, marks: disposable) }
}

extension Service {
    /// The part of the rules that is the same for all its tasks.
    package var volumeRules: VolumeRules {
        var rules = VolumeRules()
        rules.keepsNone = !waitsForData
        rules.disposable = DisposablePaths.paths(in: spec?.labels[DisposablePaths.label])
        return rules
    }
}
