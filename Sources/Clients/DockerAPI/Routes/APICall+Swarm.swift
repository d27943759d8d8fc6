import Bytes
import DockerSpecs
import Meanings
import Model
import Text
import Wire

extension APICall {
    func showSwarm() throws -> Answer {
        let status = try clusterStatus()
        var swarm = status.swarmMembers
        func token(_ role: Role) throws -> JSON {
            guard scope == .host, status.limitingPermits == nil else { return "" }
            return try askDaemon(.getJoinToken(GetJoinToken { $0.role = role })).tokenJSON
        }
        swarm["JoinTokens"] = ["Worker": try token(.worker), "Manager": try token(.manager)]
        return .json(200, .object(swarm))
    }

    func showUnlockKey() throws -> Answer {
        let reply = try tolerating(.notFound) { try askDaemon(.getUnlockKey(GetUnlockKey())) } ?? Reply()
        // The previous key is revoked once the cluster is notified that this one was shown.
        if reply.tokenJSON != "" {
            let seen = ChangeCluster { $0.seenUnlockEpoch = UInt32(clamping: reply.version) }
            if waited == .zero { try askDaemon(.changeCluster(seen)) }
            // A manager that restarts right after the command must need this key.
            let members = try tolerating(nil) { try clusterStatus().members } ?? []
            if members.contains(where: { $0.isSound && !$0.hasKeys }), waited < .seconds(5) { throw Question.later }
        }
        return .json(200, ["UnlockKey": reply.tokenJSON])
    }

    func initSwarm() throws -> Answer {
        var fields = try bodyFields()
        var requested = InitCluster()
        (requested.advertise, requested.availability) = try Self.readEntry(&fields)
        var settings = try Self.readSettings(fields.object("Spec"), held: ClusterStatus())
        if try fields.bool("AutoLockManagers") { settings.autolock = true }
        settings.addressPools = try fields.strings("DefaultAddrPool")
        // Clients always send a size, which counts only beside a pool.
        let size = try fields.number("SubnetSize") ?? 0
        if !settings.addressPools.isEmpty { settings.subnetPrefix = UInt32(clamping: size) }
        if settings != ChangeCluster() { requested.settings = settings }
        try fields.finish()
        guard case .joined(let joined)? = try askDaemon(.initCluster(requested)).result else {
            throw Failure.unexpected
        }
        return .json(200, "\(joined.nodeID)")
    }

    func joinSwarm() throws -> Answer {
        var fields = try bodyFields()
        var requested = JoinCluster()
        (requested.advertise, requested.availability) = try Self.readEntry(&fields)
        requested.managers = try fields.strings("RemoteAddrs")
        requested.token = SecretBox(text: try fields.string("JoinToken"))
        try fields.finish()
        let reply: Reply
        do { reply = try askDaemon(.joinCluster(requested)) } catch var failure as Failure {
            if failure.code == .unavailable, requested.managers.contains(where: { $0.hasSuffix(":2377") }) {
                failure.advice = "Conclave's port 7377, or the address without a port"
            }
            throw failure
        }
        if case .joined(let joined)? = reply.result, joined.pending {
            throw APIError(
                503, "This node waits for approval; try: conclave node approve \(joined.nodeID), on a manager")
        }
        return .empty(200)
    }

    func unlockSwarm() throws -> Answer {
        var fields = try bodyFields()
        let key = SecretBox(text: try fields.string("UnlockKey"))
        guard try clusterStatus(isLocal: true).locked else { throw APIError(409, "swarm is not locked") }
        do {
            return try change(.unlockNode(UnlockNode { $0.key = key }), 200)
        } catch let failure as Failure where [.denied, .invalid, .locked].contains(failure.code) {
            throw APIError(401, "swarm could not be unlocked: invalid key provided")
        }
    }

    func updateSwarm() throws -> Answer {
        let revision = try request.revision(of: "swarm")
        let status = try clusterStatus()
        if let meta = status.meta, meta.specRevision != revision { throw APIError.outOfSequence }
        var requested = try Self.readSettings(bodyFields(), held: status)
        if request.isSet("rotateManagerUnlockKey") { requested.rotate = [.unlock] }
        // A daemon that is not a manager refuses even an empty change.
        if requested != ChangeCluster() || status.meta == nil { try askDaemon(.changeCluster(requested)) }
        for (flag, role) in [("rotateWorkerToken", Role.worker), ("rotateManagerToken", .manager)]
        where request.isSet(flag) {
            try askDaemon(
                .getJoinToken(
                    GetJoinToken {
                        $0.role = role
                        $0.rotate = true
                    }))
        }
        return .empty(200)
    }

    /// The members that `init` and `join` share.
    private static func readEntry(_ fields: inout JSONFields) throws -> (advertise: String, Availability) {
        guard ["", "0.0.0.0", "0.0.0.0:2377"].contains(try fields.string("ListenAddr")) else {
            throw APIError.unsupported("ListenAddr", try: "the option listen of conclaved")
        }
        return (try fields.string("AdvertiseAddr"), try availability(fields.string("Availability")))
    }

    /// How a client's spec differs from the cluster's.
    private static func readSettings(_ given: JSONFields, held status: ClusterStatus) throws -> ChangeCluster {
        var spec = given
        var requested = ChangeCluster()
        let held = status.settings ?? ClusterSpec()
        guard ["", "default"].contains(try spec.string("Name")) else {
            throw APIError(400, #"swarm spec must be named "default""#)
        }
        for (name, section) in held.fixedSections {
            var fields = try spec.object(name)
            for (key, value) in zip(section.keys, section.values) {
                guard let number = try fields.number(key), number != 0, JSON(number) != value else { continue }
                throw APIError.unsupported("a change of \(name).\(key)", try: "the same command without that option")
            }
            try fields.finish()
        }
        var history = try spec.object("Orchestration")
        var authority = try spec.object("CAConfig")
        if let limit = try history.number("TaskHistoryRetentionLimit"), limit != held.effectiveTaskHistory {
            guard limit > 0 else { throw APIError.unsupported("a TaskHistoryRetentionLimit of 0", try: "1") }
            requested.taskHistory = UInt32(clamping: limit)
        }
        if let life = try authority.number("NodeCertExpiry"), life > 0,
            life / 1_000_000_000 != held.effectiveCertificateSeconds
        {
            requested.certificateSeconds = max(1, life / 1_000_000_000)
        }
        guard try authority.number("ForceRotate") ?? 0 == 0 else {
            throw APIError.unsupported("CAConfig.ForceRotate", try: "conclave swarm ca --rotate")
        }
        var encryption = try spec.object("EncryptionConfig")
        // A client that leaves the lock out does not mean to remove it.
        if let locks = try encryption.optionalBool("AutoLockManagers"), locks != (status.keys?.autolock == true) {
            requested.autolock = locks
        }
        for fields in [history, authority, encryption, spec] { try fields.finish() }
        return requested
    }
}

extension Reply {
    fileprivate var tokenJSON: JSON {
        guard case .token(let shown)? = result, let token = shown.token else { return "" }
        return .string(unsafe token.borrow { unsafe String(decoding: $0, as: UTF8.self) })
    }
}
