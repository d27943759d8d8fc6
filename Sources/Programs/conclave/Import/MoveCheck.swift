import Bytes
import Client
import CommandLine
import Meanings
import Model
import Registries
import SwarmMove
import Text
import Wire

/// All that a move does before its first stop: it checks, and copies what the services will need.
struct MoveCheck {
    let plan: MovePlan
    private let run: MoveRun
    private let importer: SwarmImport
    private let uncopied: [SwarmObject]
    /// The caller's logins to the registries of each stack's images.
    private var logins: [(stack: String, registry: String, login: RegistryLogin)] = []
    private var session: Session { run.session }

    /// - Throws: `conflict` if the stacks can't move, after the objections have been reported.
    init(of stacks: Set<String>, in swarm: SwarmState, _ run: MoveRun) throws(Failure) {
        self.run = run
        let session = run.session
        var cluster = MovePlan.Destination()
        let status = try session.leaderStatus()
        cluster.nodePool = (status.settings ?? ClusterSpec()).effectiveNodePool
        cluster.nodes = try NodeCommands.allNodes(session)
        cluster.services = try run.listServices()
        cluster.networks = try NetworkCommands.listNetworks(ListObjects(), session).compactMap(\.network)
        cluster.surveys = try run.survey(cluster.nodes, examining: MovePlan.containers(of: stacks, in: swarm))
        // Such a failure is the cluster's or the caller's, not a node's.
        if let failure = cluster.surveys.values.compactMap(\.failure).first(where: { $0.code == .denied }) {
            throw failure
        }
        let plan = MovePlan(moving: stacks, from: swarm, to: cluster, now: session.now)
        self.plan = plan
        let named = Set(plan.services.flatMap(\.service.fileNames))
        importer = SwarmImport(session) {
            named.contains($0.key) || stacks.contains($0.labels[StackLabel.namespace] ?? "")
        }
        uncopied = try importer.findUncopied()
        var objections = plan.objections
        do throws(Failure) { try importer.checkExport(of: uncopied) } catch { objections.append(Objection(error)) }
        if objections.allSatisfy(\.isForceable) { objections += try pathObjections() + previewObjections() }
        guard !run.report(objections), !importer.hasFailed else {
            throw Failure(.conflict, "nothing was moved", try: "again, once the reasons above are gone")
        }
        try findLogins()
    }

    // MARK: - Checking

    /// Services can be healthy although they don't reach each other, so a closed port would go unnoticed afterwards.
    private func pathObjections() throws(Failure) -> [Objection] {
        let used = Set(plan.services.flatMap(\.nodes))
        let nodes = plan.hosts.bySwarmID.filter { used.contains($0.key) || $0.value.status?.state == .ready }.map(
            \.value)
        guard nodes.count > 1 else { return [] }
        let matrix = try NetworkCheck.checkPaths(among: nodes.sorted { $0.name < $1.name }, session)
        guard !matrix.isSound else { return [] }
        let why = matrix.causeLines.split(separator: "\n").joined(separator: "; ")
        return [
            Objection(
                "the cluster's nodes can't all reach each other", why: why, try: "conclave network check",
                force: "move all the same")
        ]
    }

    /// Asks the leader whether it would take each stack. Stand-ins replace the values that are not copied yet.
    private func previewObjections() throws(Failure) -> [Objection] {
        var objections: [Objection] = []
        for stack in plan.stacks.sorted() {
            let services = plan.services.filter { $0.stack == stack }
            let files = Set(services.flatMap(\.service.fileNames))
            let networks = Set(services.flatMap(\.service.networkNames))
            var upload = try PieceUpload(stack: stack, isWhole: false, session)
            defer { upload.discardPieces() }
            do throws(Failure) {
                for object in uncopied where files.contains(object.key) && !importer.exists(object) {
                    // This text is valid as a file, as one variable, and as a document of variables.
                    try upload.stagePiece(object.piece(with: SecretBox(text: "{}")))
                }
                try upload.stageMove(of: services, plan.networks.filter { networks.contains($0.name) }) {
                    moved throws(Failure) in try moved.clusterSpec(on: plan.hosts, isPinned: true)
                }
                // Its warnings would be about Swarm's networks, which are gone by the time of the deploy.
                _ = try session.client().sendRequest(.previewChange(PreviewChange { $0.stack = upload.deploy }))
            } catch {
                guard [.invalid, .conflict, .notFound].contains(error.code) else { throw error }
                var failure = error
                failure.message = "stack \(stack.printable): \(error.message)"
                objections.append(Objection(failure))
            }
        }
        return objections
    }

    private mutating func findLogins() throws(Failure) {
        let known = try RegistryLogins.ofUser()
        for stack in plan.stacks.sorted() {
            for registry in Set(images(of: stack).map { ImageName($0).registry }).sorted() {
                guard let login = try known.login(for: registry, warn: session.printWarning) else { continue }
                logins.append((stack, registry, login))
            }
        }
    }

    private func images(of stack: String) -> [String] {
        plan.services.filter { $0.stack == stack }.map(\.service.image)
    }

    func showPlan() {
        importer.showPlan(uncopied)
        for each in logins { session.print("login to \(each.registry): is stored for stack \(each.stack)".printable) }
        plan.lines.forEach(session.print)
    }

    // MARK: - Copying

    /// Returns the version of each secret and config that has Swarm's content; 0 if none has.
    func copyAll() throws(Failure) -> [String: Int64] {
        guard try importer.copyObjects(uncopied) == 0 else {
            throw Failure(.conflict, "nothing was moved", why: "not all secrets and configs were copied")
        }
        for (stack, registry, login) in logins {
            var secret = RegistrySecret.spec(registry, RegistrySecret.secretName(registry, stack: stack))
            secret.labels[StackLabel.namespace] = stack
            try RegistryAuth.storeLogin(login, to: registry, as: secret, for: images(of: stack), session)
        }
        for (node, added) in plan.labels {
            _ = try session.askDaemon(
                .changeNode(
                    ChangeNode {
                        $0.reference = node.id.description
                        $0.labelsAdded = added
                    }))
        }
        return try run.listVersions().merging(importer.differing.map { ($0, 0) }) { _, none in none }
    }
}

extension PieceUpload {
    /// Stages moved services, and the networks that the cluster did not have before.
    mutating func stageMove(
        of services: [MovedService], _ networks: [MoveJournal.MovedNetwork],
        as spec: (MovedService) throws(Failure) -> ServiceSpec
    ) throws(Failure) {
        for network in networks where !network.wasThere {
            try naming(piece: "network \(network.name)") { () throws(Failure) in
                let spec = try network.clusterSpec()
                try stageNetwork(PutNetwork { $0.spec = spec })
            }
        }
        for moved in services {
            try naming(piece: "service \(moved.name)") { () throws(Failure) in
                let spec = try spec(moved)
                try stagePiece(.service(PutService { $0.spec = spec }))
            }
        }
    }
}
