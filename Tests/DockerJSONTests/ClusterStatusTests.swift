import Bytes
import DockerJSON
import Model
import Testing
import Text
import Wire

@Test func `a manager that is recovering or has a full disk does not count towards survivable failures`() {
    var status = ClusterStatus()
    status.members = (1...3).map { number in
        MemberStatus {
            $0.voter = true
            $0.leader = number == 1
            $0.reachable = number != 1
        }
    }
    #expect(status.survivableFailures == 1)
    status.members[1].full = true
    #expect(status.survivableFailures == 0)
    status.members[2].recovering = true
    #expect(status.survivableFailures == -1)
    #expect(status.dockerJSON["SurvivableFailures"] == 0)
}

@Test func `a status shows how far each member lags behind the leader`() {
    var status = ClusterStatus()
    #expect(status.dockerJSON["Role"] == "none")
    status.role = .manager
    status.last = Index(rawValue: 10)
    status.members = [MemberStatus(), MemberStatus()]
    status.members[0].leader = true
    status.members[1].match = Index(rawValue: 7)
    #expect(status.dockerJSON["Role"] == "manager")
    #expect(status.dockerJSON["Members"]?.array?.compactMap { $0["Lag"]?.integer } == [0, 3])
}

@Test func `a status shows the keys, the warnings and the lock`() {
    var status = ClusterStatus()
    #expect(status.dockerJSON["Keys"]?["Root"] == "")
    status.keys = KeyStatus { $0.rootKey = Bytes([0x0a, 0xff] as [UInt8]) }
    (status.warnings, status.locked) = (["late"], true)
    #expect(status.dockerJSON["Keys"]?["Root"] == "ed25519:0aff")
    #expect(status.dockerJSON["Warnings"] == ["late"])
    #expect(status.dockerJSON["Locked"] == true)
}

@Test func `a status has the fields that scripts read from docker info`() {
    var status = ClusterStatus()
    #expect(status.dockerJSON["Swarm"]?["LocalNodeState"] == "inactive")
    (status.role, status.address) = (.manager, "192.0.2.1:7377")
    let swarm = status.dockerJSON["Swarm"]
    #expect(swarm?["LocalNodeState"] == "active" && swarm?["ControlAvailable"] == true)
    #expect(swarm?["NodeAddr"] == "192.0.2.1")
    status.locked = true
    let locked = status.dockerJSON["Swarm"]
    #expect(locked?["LocalNodeState"] == "locked" && locked?["ControlAvailable"] == false)
}

@Test func `a node shows that it waits for approval, or has a problem`() {
    var shown = ShownNode { $0.node = Node() }
    #expect(shown.dockerJSON["TLSStatus"] == "Ready")
    shown.node?.pending = true
    shown.problem = "its clock is wrong"
    #expect(shown.dockerJSON["Membership"] == "pending")
    #expect(shown.dockerJSON["Status"]?["State"] == "pending")
    #expect(shown.dockerJSON["TLSStatus"] == "Needs Rotation")
}
