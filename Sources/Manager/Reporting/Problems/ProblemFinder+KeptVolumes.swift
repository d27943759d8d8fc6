import Meanings
import Model
import Queries
import Store
import Text

// Problems with data that was left in unnamed volumes.
//
// An image can declare a volume at a path for which the service mounts nothing. The engine then creates an *unnamed
// volume* there. If a later task does not get that volume, for example on another node, the program starts without its
// data and nothing fails. So the volume is reported until somebody mounts it, marks its path as disposable, or gives it
// up.

extension ProblemFinder {
    /// One problem for each path at which a service's tasks have left written data behind.
    func keptVolumeProblems(of service: Service) -> [Problem] {
        guard volumeKeepers.contains(service.id) || !service.keptVolumes.isEmpty else { return [] }
        let left = KeptVolumes(of: service, in: store).leftBehind
        guard !left.isEmpty else { return [] }
        // Whoever mounts a volume by its name has taken care of it.
        let named = Set(store.services.flatMap { ($1.spec?.task?.program?.mounts ?? []).map(\.source) })
        let byPath = Dictionary(grouping: left.filter { !named.contains($0.name) }, by: \.target)
        return byPath.sorted { $0.key < $1.key }.compactMap { problem(of: service, leaving: $0.value) }
    }

    /// - Parameter volumes: of one path; the one that was used last comes last.
    private func problem(of service: Service, leaving volumes: [KeptVolume]) -> Problem? {
        guard let latest = volumes.last else { return nil }
        let bytes = volumes.reduce(0) { $0 + Int64(min($1.bytes, 1 << 56)) }
        let size = bytes == 0 ? "data" : "\(Quantities.bytes(bytes)) of data"
        let listed = volumes.reversed().prefix(4).map { "\($0.name.printable) \(whereabouts(of: $0))" }
        let more =
            volumes.count > listed.count ? ", and \(volumes.count - listed.count) more in conclave volume ls" : ""
        var fault = Fault(
            text: "service \(service.name) has left \(size) behind that it wrote at \(latest.target.printable), in the "
                + "unnamed volume\(volumes.count == 1 ? "" : "s") \(listed.joined(separator: ", "))\(more)")
        fault.subject = latest.target
        var problem = Problem(
            .volumeLeftBehind, ProblemObject(service), since: latest.until, fault, try: advice(on: latest, of: service))
        // An earlier release has left these, and its user was not alarmed then.
        if volumes.allSatisfy({ $0.kind == .unspecified && $0.isPassedOver }) { problem.severity = .warning }
        return problem
    }

    private func whereabouts(of volume: KeptVolume) -> String {
        let name = volume.holder?.nodeName ?? ""
        guard store.node(volume.holder?.nodeID ?? .none) != nil else { return "on the removed node \(name)" }
        return volume.isMissing ? "on a disk that the engine of node \(name) no longer has" : "on node \(name)"
    }

    /// The three ways out: use the volume, mark its path as disposable, or drop the volume. The advice never names the
    /// policy `move`, which would let the service leave its named volumes behind too.
    private func advice(on volume: KeptVolume, of service: Service) -> String {
        let name = volume.name.printable
        let target = volume.target.printable
        let node = store.node(volume.holder?.nodeID ?? .none)
        let isAtHand = !volume.isMissing && node?.status?.mayHoldLease == true
        let first = isAtHand && node?.takesTasks == true ? "" : "bring its node and disk back, then "
        let inFile = { (lines: String) in service.stack.isEmpty ? "" : " (in the stack file: \(lines))" }
        let mount = "conclave service update --mount-add \("source=\(name),target=\(target)".shellWord) \(service.name)"
        let mountLines =
            "volumes: [\"saved:\(target)\"], and at the top volumes: {saved: {external: true, name: \(name)}}"
        let mark = "conclave service update --disposable-add \(target.shellWord) \(service.name)"
        let drop =
            isAtHand
            ? "docker volume rm \(name.shellWord) on its node" : "conclave volume move --empty \(name.shellWord)"
        return
            "to use it instead of what the task has now: \(first)\(mount)\(inFile(mountLines)); if the path holds nothing to keep: \(mark)"
            + "\(inFile("x-conclave-disposable: [\(target)]")); to give up only this volume: \(drop)"
    }
}
