import Model
import Wire

/// What a moved service has written to unnamed volumes in the cluster. Swarm's task would start without it.
struct UnnamedData {
    private let moved: MovedService
    /// `nil`: it has been removed from the cluster.
    private let service: Service?
    private let cluster: ReturnPlan.Origin

    private static let force = "have Swarm start without that data"

    init(of moved: MovedService, as service: Service?, in cluster: ReturnPlan.Origin) {
        self.moved = moved
        self.service = service
        self.cluster = cluster
    }

    var objections: [Objection] {
        let isRunning = cluster.nodes.contains { !examinedContainers(on: $0).isEmpty }
        return cluster.nodes.flatMap { findObjections(on: $0, isRunning: isRunning) }
    }

    /// Several replicas, a global service and a job get new volumes with each task, in Swarm as in the cluster.
    private var isSingle: Bool {
        guard let service else { return false }
        return service.hasOneReplica && service.spec?.job == nil
    }

    private var tasks: [StoredTask] { cluster.tasks.filter { $0.serviceID == service?.id } }

    private func findObjections(on node: Node, isRunning: Bool) -> [Objection] {
        // While the service runs, a volume that no container has is not one that the way back takes from it.
        let kept = keptVolumes(on: node).filter { !isRunning || $0.until == .zero }
        let hasTask = tasks.contains { $0.nodeID == node.id && (!isRunning || !$0.hasEnded) }
        let mayHaveData = !kept.isEmpty || isSingle && hasTask
        guard mayHaveData else { return [] }
        guard let survey = cluster.surveys[node.id], survey.failure == nil else {
            return [objectToSilence(of: node)]
        }
        let examined = examinedContainers(on: node).flatMap(\.writtenVolumes).filter { volume in
            isSingle || kept.contains { $0.name == volume.name }
        }
        let marksWritten = node.reportsKeptData
        let reported = kept.filter { volume in
            let isListed = examined.contains { $0.name == volume.name }
            return !isListed && (volume.isWritten || !marksWritten)
        }
        return examined.map { object(to: $0, on: node, isCertain: true) }
            + reported.map { object(to: $0, on: node, isCertain: marksWritten) }
    }

    /// A container that has started since the tasks were listed is in the survey, but was not examined.
    private func examinedContainers(on node: Node) -> [SurveyedContainer] {
        let ids = ReturnPlan.containers(of: tasks)
        return (cluster.surveys[node.id]?.containers ?? []).filter { ids.contains($0.id) }
    }

    private func keptVolumes(on node: Node) -> [KeptVolume] {
        let rows = node.description?.places?.kept ?? []
        // A removed service's ID is not known any more, but its volumes still have its task's name.
        guard let service else { return rows.filter { $0.task == "\(moved.name).1" } }
        return rows.filter { $0.serviceID == service.id }
    }

    private func object(to volume: KeptVolume, on node: Node, isCertain: Bool) -> Objection {
        let verb = isCertain ? "has written" : "may have written"
        return Objection(
            "service \(moved.name) \(verb) to the unnamed volume \(volume.name) at \(volume.target) on \(node.name)",
            why: "Swarm's task would get a new volume there", try: "stay in the cluster", force: Self.force)
    }

    private func objectToSilence(of node: Node) -> Objection {
        Objection(
            "node \(node.name) can't be asked whether service \(moved.name) has written to an unnamed volume",
            why: cluster.surveys[node.id]?.failure?.message ?? "", try: "start conclaved and Docker on that host",
            force: Self.force)
    }
}
