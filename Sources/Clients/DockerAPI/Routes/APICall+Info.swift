import DockerJSON
import DockerSpecs
import Meanings
import Model
import Text

extension APICall {
    /// Traefik asks in each round, also under a prefix that today's engines refuse.
    func showVersion() throws -> Answer {
        guard hasEngine, case .engine(200, let body)? = try tolerating(nil, { try finding(for: .engine) }) else {
            return .json(200, host.versionJSON)
        }
        return .bytes(200, type: "application/json", body)
    }

    func showInfo() throws -> Answer {
        guard !hasEngine else {
            return try amendEngineAnswer { info in
                guard let status = try tolerating(nil, { try clusterStatus() }) else { return }
                info["Swarm"] = status.swarmInfo(error: "")
            }
        }
        var status = ClusterStatus()
        var error = ""
        do { status = try clusterStatus() } catch let failure as Failure where scope == .host {
            status = try clusterStatus(isLocal: true)
            error = failure.explanation
        }
        var info = host.infoMembers
        info["ID"] = .string(status.nodeID == .none ? "" : status.nodeID.description)
        info["Name"] = .string(status.name)
        info["SystemTime"] = request.time.apiJSON
        for key in ["Containers", "ContainersRunning"] { info[key] = JSON(status.tasksRunning) }
        info["Swarm"] = status.swarmInfo(error: error)
        info["Warnings"] = status.warnings.map { "WARNING: \($0)" }.dockerJSON
        return .json(200, .object(info))
    }

    /// The engine's answer to this request; byte for byte, unless `amend` changes it.
    func amendEngineAnswer(_ amend: (inout JSONObject) throws -> Void) throws -> Answer {
        guard case .engine(let status, let body) = try finding(for: .engine) else { throw Failure.unexpected }
        if status == 200, let original = try? JSON.read(body).object {
            var object = original
            try amend(&object)
            if object != original { return .json(200, .object(object)) }
        }
        return .bytes(status, type: "application/json", body)
    }
}

extension ClusterStatus {
    fileprivate func swarmInfo(error: String) -> JSON {
        // A worker's task is answered by the leader, and clients read the swarm only where control is available.
        let hasControl = !locked && (role == .manager || meta != nil || !members.isEmpty)
        let managers = members.map { ["NodeID": "\($0.nodeID)", "Addr": .string($0.address)] as JSON }
        var info: JSONObject = [
            "NodeID": .string(nodeID == .none ? "" : nodeID.description),
            "NodeAddr": .string(SocketAddress(address)?.host ?? address),
            "LocalNodeState": .string(locked ? "locked" : nodeID == .none ? "inactive" : "active"),
            "ControlAvailable": .bool(hasControl), "Error": .string(locked ? APIError.locked : error),
            "RemoteManagers": nodeID == .none || locked ? .null : .array(managers),
        ]
        guard hasControl else { return .object(info) }
        info["Nodes"] = JSON(nodes)
        info["Managers"] = JSON(members.count)
        info["Cluster"] = .object(swarmMembers)
        return .object(info)
    }

    /// The cluster as Docker's `Swarm`, without its tokens. Nodes use no TLS, so `TLSInfo` is empty.
    var swarmMembers: JSONObject {
        let settings = settings ?? ClusterSpec()
        var spec: JSONObject = [
            "Name": "default", "Labels": [:], "TaskDefaults": [:],
            "Orchestration": ["TaskHistoryRetentionLimit": JSON(settings.effectiveTaskHistory)],
            "CAConfig": ["NodeCertExpiry": JSON(settings.effectiveCertificateSeconds &* 1_000_000_000)],
            "EncryptionConfig": ["AutoLockManagers": .bool(keys?.autolock == true)],
        ]
        for (name, section) in settings.fixedSections { spec[name] = .object(section) }
        var object = JSONObject(apiID: clusterID.description, meta: meta)
        object["Spec"] = .object(spec)
        object["TLSInfo"] = ShownNode.apiTLSInfo
        object["RootRotationInProgress"] = .bool(keys.map { $0.nodesOnRoot < $0.nodes } ?? false)
        object["DefaultAddrPool"] = JSON.null
        object.fill("SubnetSize DataPathPort", with: 0)
        if !settings.addressPools.isEmpty || settings.subnetPrefix != 0 {
            object["DefaultAddrPool"] = .array(settings.effectiveAddressPools.map { JSON("\($0)") })
            object["SubnetSize"] = JSON(settings.effectiveSubnetPrefix)
        }
        return object
    }
}

extension ClusterSpec {
    /// The parts of Docker's spec that no request changes.
    var fixedSections: [(String, JSONObject)] {
        let raft: JSONObject = [
            "SnapshotInterval": JSON(snapshotEntries), "KeepOldSnapshots": 0, "LogEntriesForSlowFollowers": 0,
            "ElectionTick": JSON(electionTicks), "HeartbeatTick": JSON(heartbeatTicks),
        ]
        return [("Raft", raft), ("Dispatcher", ["HeartbeatPeriod": JSON(effectiveLease.milliseconds &* 1_000_000)])]
    }
}
