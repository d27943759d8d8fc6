import Meanings
import Model
import Text
import Wire

/// Reads the keys of secrets whose values come from drivers: `driver`, `driver_opts`, `x-seeds`, `x-rotate` and
/// `x-from`.
enum DriverReader {
    typealias Item = StackDefinition.Item

    /// Seeds and the main secrets of sets are identified by their keys in the file, until `link` resolves their names.
    ///
    /// - Returns: the sources of the value that these keys name.
    static func readKeys(_ section: inout Section, into item: inout Item) -> [StackDefinition.Source] {
        var sources: [StackDefinition.Source] = []
        if var from = section.section("x-from") {
            sources.append(.member(of: from.text("secret") ?? "", field: from.text("field") ?? ""))
            from.reportUnknownKeys()
            let reason = "a member of a set inherits this from the secret that has the driver"
            section.noteIgnoredKeys(["labels": reason, "template_driver": reason])
        }
        guard let name = section.text("driver"), !name.isEmpty else {
            let reason = "the secret has no driver"
            section.noteIgnoredKeys(["driver_opts": reason, "x-seeds": reason])
            readKeySchedule(&section, into: &item)
            return sources
        }
        var driver = Driver { $0.name = name }
        var rotation = RotationSpec()
        for (option, value) in section.pairs("driver_opts") { driver.options[option] = value ?? "" }
        for (file, secret) in section.pairs("x-seeds") { rotation.seeds[file] = secret ?? file }
        readSchedule(&section, into: &rotation)
        item.driver = driver
        item.rotation = rotation
        return sources + [.driver]
    }

    /// A generated value may be a server's password or encrypt data, so only one that is marked as a signing key is rotated.
    private static func readKeySchedule(_ section: inout Section, into item: inout Item) {
        guard section.node("x-generate") != nil else {
            return section.noteIgnoredKeys(["x-rotate": "the secret has no driver"])
        }
        guard item.labels[ApplicationKey.label] == ApplicationKey.signing.rawValue else {
            return section.noteIgnoredKeys(["x-rotate": "a generated secret is rotated only with x-key: signing"])
        }
        var rotation = RotationSpec()
        readSchedule(&section, into: &rotation)
        if rotation != RotationSpec() { item.rotation = rotation }
    }

    private static func readSchedule(_ section: inout Section, into rotation: inout RotationSpec) {
        if let schedule = section.node("x-rotate")?.text {
            rotation.schedule = schedule
        } else if var inner = section.section("x-rotate") {
            rotation.schedule = inner.text("every") ?? ""
            rotation.rollout = readRollout(&inner)
            inner.reportUnknownKeys()
        }
    }

    /// Resolves seeds and members, and puts each secret after its seeds.
    ///
    /// - Parameter names: the secrets' names in the cluster, by their keys in the file.
    static func link(_ given: [Item], names: [String: String], _ report: Report) -> [Item] {
        var items = given
        for (index, item) in given.enumerated() {
            for (file, key) in item.rotation?.seeds.pairs ?? [] {
                items[index].rotation?.seeds[file] = names[key]
                if names[key] == nil {
                    report.error(item.mark, "the seed \(file.printable) must name a secret of this file")
                }
            }
            guard case .member(let key, let field) = item.source else { continue }
            guard !field.isEmpty, let head = given.firstIndex(where: { $0.source == .driver && $0.name == names[key] })
            else {
                report.error(item.mark, "x-from needs a field, and a secret of this file that has a driver")
                continue
            }
            if let other = items[head].rotation?.members[field] {
                report.error(item.mark, "the field \(field.printable) is already used by secret \(other.printable)")
            }
            items[head].rotation?.members[field] = item.name
        }
        return items.filter { $0.source != .driver } + ordered(items.filter { $0.source == .driver }, report)
    }

    /// Labels each driver's secret that a service names in `x-registry-login` with the registry of that service's image.
    static func labelLogins(in definition: inout StackDefinition, _ report: Report) {
        for container in definition.services.compactMap({ $0.task?.container }) {
            guard let name = container.registry?.secretName,
                let index = definition.secrets.firstIndex(where: { $0.name == name && $0.source != .external })
            else { continue }
            let item = definition.secrets[index]
            let registry = ImageName(container.image).registry
            if item.source != .driver {
                report.error(item.mark, "the registry login \(name.printable) must have a driver, or be external")
            } else if let other = item.labels[SecretSpec.registryLabel], other != registry {
                report.error(
                    item.mark,
                    "\(name.printable) can't be the login to both \(other.printable) and \(registry.printable)")
            }
            definition.secrets[index].labels[SecretSpec.registryLabel] = registry
        }
    }

    private static func ordered(_ items: [Item], _ report: Report) -> [Item] {
        var done = [Item]()
        var left = items
        while let first = left.first {
            let missing = Set(left.flatMap { [$0.name] + ($0.rotation?.memberNames ?? []) })
            func isReady(_ item: Item) -> Bool { missing.isDisjoint(with: item.rotation?.seedNames ?? []) }
            guard left.contains(where: isReady) else {
                report.error(first.mark, "the seeds of \(first.name.printable) depend on each other in a cycle")
                break
            }
            done += left.filter(isReady)
            left.removeAll(where: isReady)
        }
        return done + left
    }

    static func readRollout(_ section: inout Section) -> RolloutSpec {
        var spec = RolloutSpec()
        var pace = UpdateConfig()
        let actions: KeyValuePairs<String, FailureAction> = [
            "rollback": .rollback, "pause": .pause, "continue": .continue,
        ]
        pace.parallelism = section.number("parallelism")
        pace.delayMilliseconds = section.milliseconds("delay") ?? 0
        pace.monitorMilliseconds = section.milliseconds("monitor")
        pace.maxFailureRatio = section.ratio("max_failure_ratio") ?? 0
        pace.failureAction = section.choice("failure_action", actions) ?? .unspecified
        let overlap = section.milliseconds("overlap")
        spec.pace = pace
        spec.canary = UInt32(clamping: section.number("canary") ?? 0)
        spec.overlapMilliseconds = overlap ?? 0
        spec.retiresUntold = overlap == 0
        return spec
    }
}

extension StackDefinition.Item {
    /// An item for each member of this item's set, followed by this item.
    var withMembers: [Self] {
        (rotation?.members.pairs ?? []).map {
            Self(name: $0.value, source: .member(of: name, field: $0.key), mark: mark)
        } + [self]
    }

    /// Whether a deployment has a piece for the item: the cluster creates a set's members itself.
    package var isSent: Bool {
        if case .member = source { false } else { source != .external }
    }
}
