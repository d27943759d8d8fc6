import DriverContract
import Glibc
import Meanings
import Model
import SharedRules
import Store
import Text
import Wire

/// The items of the manual's checklist for production that a cluster can check itself. They are advice, not problems.
struct ProductionChecklist {
    struct Item {
        let name: String
        /// What the cluster lacks; `nil`: nothing.
        let lack: String?
        let advice: String

        /// A failed test opens no problem, but it shows that the present URL does not work.
        fileprivate func unlessTestFailed(
            of receiver: Secret?, _ test: NotificationTest?, fault: (NotificationTest) -> Fault?
        ) -> Item {
            guard let revision = receiver?.meta?.specRevision, let test, test.asked > revision, fault(test) != nil
            else {
                return self
            }
            return Item(name: name, lack: "its last test has failed", advice: "conclave notify test shows why")
        }
    }

    /// Fewer than the problem `service-keeps-ending` needs, since the store keeps only a few tasks of each position.
    private static let exitsForAdvice = 3

    /// Enough for two registries that never answer.
    private static let imagePatience = Duration.seconds(25)

    let items: [Item]

    init(_ status: ClusterStatus, _ session: Session) throws(Failure) {
        guard let keys = status.keys else {
            throw Failure(
                .denied, "the list can be checked only on a manager that has a leader, and by an administrator",
                try: "conclave status")
        }
        let nodes = try NodeCommands.allNodes(session)
        let voters = status.members.count(where: \.voter)
        let areAllLocked = status.members.allSatisfy { $0.lock?.isLocked == true }
        let workers = nodes.filter(Self.isReadyWorker).map(\.name).sorted()
        let services = try ServiceCommands.listServices(ListObjects(), session)
        let unchecked = try Self.servicesWithoutCheck(among: services, session)
        let repeating = try ExitWatch.findRepeating(
            among: services.compactMap(\.service).filter(\.restartsByDefault), exits: Self.exitsForAdvice, session)
        let messages = try NotifyCommands.receiver(named: NotifyContract.messageSecret, session)
        let heartbeats = try NotifyCommands.receiver(named: NotifyContract.heartbeatSecret, session)
        func lack(_ words: String, unless isMet: Bool) -> String? { isMet ? nil : words }
        let failing = [
            "backups": status.problems.first { [.backupFailed, .backupOverdue].contains($0.knownCode) },
            "notification": NotifyCommands.problem(of: NotifyContract.messageSecret, in: status),
            "heartbeat": NotifyCommands.heartbeatHold(in: status)
                ?? NotifyCommands.problem(of: NotifyContract.heartbeatSecret, in: status),
        ]
        let settings = [
            Item(
                name: "managers",
                lack: lack("with \(voters) of 3, losing one stops all changes and rotations", unless: voters >= 3),
                advice: workers.count + voters >= 3
                    ? "conclave node promote \(workers.prefix(max(0, 3 - voters)).joined(separator: " "))"
                    : "conclave swarm join-token manager shows how to add one"),
            Item(
                name: "locking",
                lack: lack("a manager's stolen disk reveals every secret", unless: keys.autolock || areAllLocked),
                advice: status.recoveryKey == nil
                    ? "conclave swarm recovery-key"
                    : keys.noDefaultLock
                        ? "conclave swarm update --lock=true"
                        : "join another host, or add a TPM; or else: conclave swarm update --autolock=true"),
            Item(
                name: "backups",
                lack: lack(
                    "no manager has a schedule", unless: nodes.contains { $0.description?.backupSeconds ?? 0 > 0 }),
                advice: (status.recoveryKey == nil ? "conclave swarm recovery-key; then " : "")
                    + "set backup-dir in /etc/conclave/conclaved.conf, and: systemctl reload conclaved"),
            Item(
                name: "rehearsal",
                lack: lack("no backup has been tested", unless: status.backups?.restorable ?? .zero != .zero),
                advice: "conclave backup rehearse FILE"),
            Item(
                name: "notification", lack: lack("nobody is told of problems", unless: messages != nil),
                advice: "conclave notify set -"
            ).unlessTestFailed(of: messages, status.notificationTest, fault: \.messageFault),
            Item(
                name: "heartbeat", lack: lack("nobody is told if the whole cluster is down", unless: heartbeats != nil),
                advice: "conclave notify set --heartbeat -"
            ).unlessTestFailed(of: heartbeats, status.notificationTest, fault: \.heartbeatFault),
            Item(
                name: "health checks",
                lack: lack("a broken task looks healthy in \(Names.list(unchecked))", unless: unchecked.isEmpty),
                advice:
                    "conclave service update --health-cmd COMMAND \(unchecked.first ?? ""), or healthcheck in its stack file"
            ),
            Item(
                name: "restarts",
                lack: lack(
                    "tasks keep exiting with 0, and are started again for lack of a restart policy, in "
                        + Names.list(repeating.map(\.name)), unless: repeating.isEmpty),
                advice: repeating.first.map(QuickExits.advice) ?? ""),
        ]
        let images = Self.item(of: try Self.findUnreachedImages(session))
        // What is set up, but does not work, is lacking too.
        items = (settings + [images]).map { item in
            guard item.lack == nil, let problem = failing[item.name] ?? nil else { return item }
            return Item(name: item.name, lack: problem.sentence.printable, advice: problem.advice)
        }
    }

    /// Has the leader check the images now, so that the item covers a new service, and a registry that was just mended.
    private static func findUnreachedImages(_ session: Session) throws(Failure) -> [UnreachedImage] {
        let end = ContinuousClock.now + imagePatience
        var request = GetStatus { $0.checksImages = true }
        while true {
            let status = try ClusterStatus(leaders: try session.askDaemon(.getStatus(request)))
            guard status.dueImageChecks > 0, ContinuousClock.now < end else { return status.unreachedImages }
            request.checksImages = false
            usleep(250_000)
        }
    }

    private static func item(of unreached: [UnreachedImage]) -> Item {
        let name = "image checks"
        guard let first = unreached.first else { return Item(name: name, lack: nil, advice: "") }
        let images = unreached.filter { ($0.fault == nil) == (first.fault == nil) }.map(\.image.printable)
        let list = Set(images).sorted().joined(separator: ", ")
        guard let fault = first.fault else {
            return Item(
                name: name, lack: "the daily check has no answer yet about \(list)", advice: "this command again")
        }
        let registry = ImageName(first.image).registry.printable
        let why = fault.output.revealed.isEmpty ? fault.text : fault.output.revealed
        return Item(
            name: name, lack: "the daily check can't reach \(list); for \(registry): \(why.printable)",
            advice:
                "give each manager a route to that registry; if it has an authority of its own, copy that to "
                + "/etc/docker/certs.d/\(registry)/ca.crt there")
    }

    /// Not inlined, which would stop the optimiser of Swift 6.3.1.
    @inline(never)
    private static func isReadyWorker(_ node: Node) -> Bool {
        guard node.role == .worker, let status = node.status else { return false }
        return status.state == .ready
    }

    /// An image may bring its own check, which only the service's tasks show.
    private static func servicesWithoutCheck(among all: [ShownService], _ session: Session) throws(Failure) -> [String]
    {
        let services = all.filter { $0.desired > $0.completed }
            .compactMap(\.service)
            .filter { $0.kind == .service && $0.spec?.task?.program?.health?.isOn != true }
        guard !services.isEmpty else { return [] }
        let tasks = try TaskCommands.listTasks(ListTasks(), session).compactMap(\.task)
        let exempt = tasks.filter { $0.isStep || $0.desired <= .running && $0.status?.health?.isOn == true }
        let ids = Set(exempt.map(\.serviceID))
        return services.filter { !ids.contains($0.id) }.map(\.name).sorted()
    }

    /// - Parameter width: as for `Showing.block`.
    func text(width: Int? = nil) -> String {
        let lines = items.flatMap { item -> [(String, String)] in
            let label = item.name.prefix(1).uppercased() + item.name.dropFirst()
            return item.lack.map { [(label, "MISSING: \($0)"), ("", "try: \(item.advice)")] } ?? [(label, "ok")]
        }
        return Showing.block(lines, width: width)
    }

    var json: JSON {
        .array(
            items.map {
                [
                    "Item": JSON($0.name), "Met": .bool($0.lack == nil), "Message": JSON($0.lack ?? ""),
                    "Advice": JSON($0.lack == nil ? "" : $0.advice),
                ]
            })
    }
}
