import Model
import Testing

@testable import conclave

@Test func `a manager that is recovering or has a full disk does not count towards survivable failures`() {
    var status = ClusterStatus()
    status.members = (1...3).map { number in
        var member = MemberStatus()
        member.voter = true
        member.leader = number == 1
        member.reachable = number != 1
        return member
    }
    #expect(StatusCommands.survivable(status) == 1)
    status.members[1].full = true
    #expect(StatusCommands.survivable(status) == 0)
    status.members[2].recovering = true
    #expect(StatusCommands.survivable(status) == -1)
}
