import Client
import CommandLine
import Meanings
import Model
import Wire

/// `conclave node promote`, `demote` and `approve`.
enum RoleCommands {
    static let detach = Flag.boolean("detach", "d", "Do not wait until the new manager has caught up and can vote")
    private static let nodes = Argument("NODE", .several, offering: [.nodes])

    static let promote: Verb = Verb(
        "promote", "Promote workers to managers",
        discussion: """
            Promote workers to managers.

            A new manager receives the cluster's keys and log, and can vote once it has caught up. The command waits \
            for that, for at most two minutes or --timeout. A node that is offline becomes a manager when it returns.
            """,
        examples: [Example("conclave node promote host2 host3", "Go from one manager to three")],
        flags: [detach], arguments: [nodes]
    ) { session throws(Failure) in
        session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            let node = try NodeCommands.findNode(reference, session).node ?? Node()
            guard !node.isSettled(as: .manager) else { return session.print("Node \(reference) is already a manager.") }
            try changeRole(of: node, to: .manager, session)
            if try awaitPromotion(of: node, session) {
                session.print("Node \(reference) promoted to a manager in the swarm.")
            }
        }
    }

    static let demote: Verb = Verb(
        "demote", "Demote managers to workers",
        discussion: """
            Demote managers to workers.

            A demoted manager keeps its tasks, and wipes its log and the cluster's keys. The cluster then replaces \
            those keys and all join tokens. The command refuses to demote the last manager, or a manager that is \
            needed for the quorum.
            """,
        examples: [Example("conclave node demote host3", "Make host3 a worker, which only runs tasks")],
        arguments: [nodes]
    ) { session throws(Failure) in
        session.tryEach(try askedNodeLast(session)) { (reference) throws(Failure) in
            let node = try NodeCommands.findNode(reference, session).node ?? Node()
            guard !node.isSettled(as: .worker) else { return session.print("Node \(reference) is already a worker.") }
            try demoteNode(node, session)
            session.print("Manager \(reference) demoted in the swarm.")
        }
    }

    static let approve: Verb = Verb(
        "approve", "Admit nodes that wait for approval",
        discussion: """
            Admit nodes that have joined with a token from "conclave swarm join-token --approve".

            Until then such a node is listed as Pending, and has no certificate. To reject it, use "conclave node rm".
            """,
        examples: [
            Example("conclave node ls --filter membership=pending", "List the nodes that are waiting for approval"),
            Example("conclave node approve host4", "Admit one of them"),
        ], arguments: [nodes]
    ) { session throws(Failure) in
        session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            let node = try NodeCommands.findNode(reference, session).node ?? Node()
            guard node.pending else { return session.print("Node \(reference) is already approved.") }
            _ = try session.askDaemon(
                .changeNode(
                    ChangeNode {
                        $0.reference = "\(node.id)"
                        $0.approve = true
                    }))
            session.print("Node \(reference) approved to join the swarm.")
        }
    }

    /// Waits until a node whose promotion was accepted votes, unless `--detach` is given.
    ///
    /// - Parameter node: the node's record before the promotion.
    /// - Returns: false if the node is offline, which has been noted.
    static func awaitPromotion(of node: Node, _ session: Session) throws(Failure) -> Bool {
        var isAway = node.role != .manager && node.status?.state != .ready
        if !isAway, !session.parsed.has("detach") {
            Output.leaveOnInterrupt(saying: "\nThe promotion continues in the background; see \"conclave status\".\n")
            try session.awaitCompletion(of: "the promotion of \(node.name)") { (ask) throws(Failure) in
                guard case .nodes(let list)? = try ask(.listNodes(session.objectRequest("\(node.id)"))).result,
                    let row = list.nodes.first?.node
                else { throw .unexpected }
                isAway = isDownWorker(row)
                let members = try ClusterStatus(leaders: try ask(.getStatus(GetStatus()))).members
                let missing = try missingForPromotion(of: row, members: members)
                return isAway ? nil : missing
            }
        }
        if isAway {
            session.printNote(
                node.pending
                    ? "Node \(node.name) waits for approval; it becomes a manager when it is approved."
                    : "Node \(node.name) is not ready; it becomes a manager when it returns.")
        }
        return !isAway
    }

    /// A separate function: written inline, this condition stops the optimiser of Swift 6.3.1.
    @inline(never)
    private static func isDownWorker(_ node: Node) -> Bool {
        guard node.role != .manager, let status = node.status else { return false }
        return status.state == .down
    }

    /// What a promotion waits for; `nil`: the node votes.
    ///
    /// - Throws: the reason why the promotion was given up.
    static func missingForPromotion(of node: Node, members: [MemberStatus]) throws(Failure) -> String? {
        guard node.spec?.role == .manager else {
            throw Failure(
                .conflict, "node \(node.name) was not promoted",
                why: node.refusedPromotion.isEmpty ? "it was demoted meanwhile" : node.refusedPromotion)
        }
        guard node.role == .manager else { return "\(node.name) has not fetched a manager's certificate yet" }
        let votes = members.contains { $0.nodeID == node.id && $0.voter }
        if !votes, members.contains(where: { $0.nodeID == node.id && $0.full }) {
            return "the disk is full on \(node.name)"
        }
        return votes ? nil : "\(node.name) does not vote yet: it is still getting the cluster's keys and log"
    }

    private static func changeRole(of node: Node, to role: Role, _ session: Session) throws(Failure) {
        _ = try session.askDaemon(
            .changeNode(
                ChangeNode {
                    $0.reference = "\(node.id)"
                    $0.role = role
                }))
    }

    /// A manager that demotes itself may become a worker, and hang up, before the leader's answer has reached it.
    private static func demoteNode(_ node: Node, _ session: Session) throws(Failure) {
        do throws(Failure) { try changeRole(of: node, to: .worker, session) } catch {
            guard error.leavesOutcomeUnknown else { throw error }
            session.dropConnection()
            guard let own = try? session.client().localStatus(), own.nodeID == node.id, own.role == .worker
            else { throw error }
        }
    }

    /// The arguments with the daemon's own node at the end: once it is a worker, it answers no further request.
    private static func askedNodeLast(_ session: Session) throws(Failure) -> [String] {
        let references = session.parsed.arguments
        guard references.count > 1 else { return references }
        let asked = try session.client().localStatus().nodeID
        let own = references.filter { (try? NodeCommands.findNode($0, session))?.node?.id == asked }
        return references.filter { !own.contains($0) } + own.prefix(1)
    }
}

extension Node {
    /// Whether the node has this role, and no other is asked for.
    fileprivate func isSettled(as wanted: Role) -> Bool { role == wanted && (spec?.role ?? role) == wanted }
}
