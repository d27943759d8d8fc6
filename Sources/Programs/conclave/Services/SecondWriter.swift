import Model
import Store
import Text
import Wire

/// A service that runs alone, and whose program a new service or job would start again on the same data.
struct SecondWriter {
    private let service: Service
    private let place: String
    private let task: StoredTask

    /// `nil`: `newcomer` has another program or other data, or the service has no task.
    init?(_ newcomer: ServiceSpec, beside service: Service, _ session: Session) throws(Failure) {
        guard let place = Self.sharedPlace(of: service, with: newcomer) else { return nil }
        let tasks = try TaskCommands.listTasks(ListTasks { $0.services = [service.id.description] }, session)
        guard let task = tasks.compactMap(\.task).first(where: { $0.nodeID != .none && !$0.hasEnded }) else {
            return nil
        }
        self.service = service
        self.place = place
        self.task = task
    }

    private static func sharedPlace(of service: Service, with newcomer: ServiceSpec) -> String? {
        let own = service.spec?.task
        let new = newcomer.task
        let repositories = [own, new].map { $0?.container.map { ImageName($0.image).repository } }
        let isSameProgram =
            repositories[0] == repositories[1] && own?.program?.command == new?.program?.command
            && own?.program?.arguments == new?.program?.arguments
        guard isSameProgram, service.kind == .service, service.hasOneReplica else { return nil }
        return writtenPlaces(of: own).first(where: writtenPlaces(of: new).contains)
    }

    private static func writtenPlaces(of task: TaskSpec?) -> [String] {
        (task?.program?.mounts ?? []).filter { !$0.readOnly }.compactMap(\.place)
    }

    func refusal(try advice: String) -> Failure {
        Failure(
            .conflict, "this would start the program of service \(service.name) a second time",
            why: "task \(task.name) writes to \(PlaceName(place.printable)), and two writers can destroy the data",
            try: advice)
    }
}
