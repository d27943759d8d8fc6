import Meanings
import Model
import Text
import Wire

/// Warns a waiting command, once for each service, that a task has exited with 0 and is restarted only by default.
///
/// A slow set-up task has long counted as converged when it exits. So this watch keeps looking at every service for as
/// long as the command waits for any.
struct ExitWatch {
    /// The services that may still need the warning.
    private var references: [String]
    private var nextLook = ContinuousClock.now

    init(_ references: [String]) { self.references = references }

    /// The warnings that are new, each on a line. It looks at most once a second, and never makes the wait fail.
    ///
    /// - Parameter isLast: the wait is over, so it looks at once.
    mutating func news(isLast: Bool, _ session: Session) -> String {
        guard !references.isEmpty, isLast || nextLook <= .now else { return "" }
        nextLook = .now + .seconds(1)
        guard let shown = try? ServiceCommands.listServices(ListObjects { $0.references = references }, session) else {
            return ""
        }
        let services = shown.compactMap(\.service).filter(\.restartsByDefault)
        let repeating = (try? Self.findRepeating(among: services, exits: 1, session)) ?? []
        references = Set(services.map(\.id)).subtracting(repeating.map(\.id)).sorted().map(\.description)
        return repeating.map { service in
            let words =
                "warning: service \(service.name) has exited with 0, and is started again each time, since it has no "
                + "restart policy; \(QuickExits.advice(for: service))"
            return words.printable + "\n"
        }.joined()
    }

    /// The services in which a position has lately had that many quick exits in a row, and has got another task.
    static func findRepeating(among services: [Service], exits: Int, _ session: Session) throws(Failure) -> [Service] {
        guard !services.isEmpty else { return [] }
        let request = ListTasks { $0.services = services.map(\.id.description) }
        let tasks = Dictionary(
            grouping: try TaskCommands.listTasks(request, session).compactMap(\.task), by: \.serviceID)
        let now = Timestamp(rawValue: UInt64(clamping: Session.wallClock))
        return services.filter { service in
            Dictionary(grouping: tasks[service.id] ?? [], by: \.position).values.contains { position in
                position.contains(where: \.isActive) && QuickExits.count(among: position, of: service, at: now) >= exits
            }
        }
    }
}
