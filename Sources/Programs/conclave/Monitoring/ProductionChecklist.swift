import DriverContract
import Model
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

    let items: [Item]

    init(_ status: ClusterStatus, _ session: Session) throws(Failure) {
        guard let keys = status.keys else {
            throw Failure(
                .denied, "the list can be checked only on a manager that has a leader, and by an administrator",
                try: "conclave status")
        }
        let nodes = try NodeCommands.allNodes(session)
        let voters = status.members.count(where: \.voter)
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
                name: "locking", lack: lack("a manager's stolen disk reveals every secret", unless: keys.autolock),
                advice: "conclave swarm update --autolock=true"),
            Item(
                name: "backups",
                lack: lack(
                    "no manager has a schedule", unless: nodes.contains { $0.description?.backupSeconds ?? 0 > 0 }),
                advice:
                    "conclave backup keygen backup.key prints a public key; set backup-key to that, and backup-dir, in "
                    + "/etc/conclave/conclaved.conf; then: systemctl reload conclaved"),
            Item(
                name: "rehearsal",
                lack: lack("no backup has been tested", unless: status.backups?.restorable ?? .zero != .zero),
                advice: "conclave backup rehearse --key backup.key FILE"),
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
        // What is set up, but does not work, is lacking too.
        items = settings.map { item in
            guard item.lack == nil, let problem = failing[item.name] ?? nil else { return item }
            return Item(name: item.name, lack: problem.sentence.printable, advice: problem.advice)
        }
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

    var text: String {
        let lines = items.flatMap { item -> [(String, String)] in
            let label = item.name.prefix(1).uppercased() + item.name.dropFirst()
            return item.lack.map { [(label, "MISSING: \($0)"), ("", "try: \(item.advice)")] } ?? [(label, "ok")]
        }
        return Showing.block(lines)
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
