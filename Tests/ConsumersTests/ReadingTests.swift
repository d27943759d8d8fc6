import Consumers
import Model
import Testing
import Text

@Suite struct ReadingTests {
    private let db = GrantPosition(grant: "db", volume: "")
    private let volume = GrantPosition(grant: "db", volume: "v")

    @Test func `a container's folders are found by their path or their volume`() {
        let mounts: JSON = [
            ["Source": "/var/run/conclave/grants/db/", "Destination": "/a"],
            ["Driver": "conclave", "Name": "v", "Source": "", "Destination": "/b"],
            ["Driver": "local", "Name": "v", "Destination": "/c"],
            ["Source": "/run/other/grants/db", "Destination": "/d"],
            ["Source": "/run/conclave/grants/db/../x", "Destination": "/e"],
        ]
        let reader = ContainerReader(runDirectory: "/run/conclave", known: [volume])
        #expect(reader.state(of: "c", inspected: ["Mounts": mounts]).folders == [db: ["/a"], volume: ["/b"]])
    }

    @Test(arguments: [
        ("conclave grant db: no manager", "always", "a", true), ("conclave grant db: no manager", "no", "a", false),
        ("port is taken", "always", "a", false), ("conclave grant db:", "always", "com.docker.swarm.task.name", false),
    ])
    func `only a refused container with a restart policy waits`(
        error: String, policy: String, label: String, waits: Bool
    ) {
        let answer: JSON = [
            "State": ["Error": JSON(error)], "HostConfig": ["RestartPolicy": ["Name": JSON(policy)]],
            "Config": ["Labels": [label: "web.1.x"]], "Mounts": [["Driver": "conclave", "Name": "v"]],
        ]
        let seen = ContainerReader(runDirectory: "/r", known: []).state(of: "c", inspected: answer)
        #expect(seen.awaited == (waits ? volume : nil))
    }

    @Test(arguments: [false, true]) func `events are read however the stream is cut`(isPodman: Bool) {
        let text = [("kill", "1"), ("kill", "15"), ("die", "143"), ("exec_die", "1"), ("health_status: healthy", "")]
            .map {
                #"{"Type":"container","Action":"\#($0)","Actor":{"ID":"c","Attributes":{"signal":"\#($1)","exitCode":"\#($1)"}}}"#
            }
        var parser = ContainerEventParser(isPodman: isPodman)
        let kinds = (text + [""]).joined(separator: "\n{\n").utf8.flatMap { parser.parseEvents([$0]) }.map(\.kind)
        let end: [ContainerEvent.Kind] =
            isPodman ? [.ended(crash: nil)] : [.stopping, .ended(crash: "exited with code 143")]
        #expect(kinds == end + [.changed])
    }

    @Test func `units are found by their gate`() {
        let gates = #"Id=conclave-grant@db.service|RequiredBy=a.service "b@x\\x2dy.service"|WantedBy=c.target|"#
        let dependents = UnitListing(parsing: gates.replacing("|", with: "\n")).dependents(of: [db])
        #expect(dependents == ["a.service": [db], #"b@x\x2dy.service"#: [db]])
        let units =
            #"MainPID=7|Result=success|Id=a.service|ActiveState=active|Job=||"#
            + #"MainPID=8|Result=signal|Id=b@x\x2dy.service|ActiveState=activating|Job=9|"#
        let seen = UnitListing(parsing: units.replacing("|", with: "\n")).states(of: dependents)
        #expect(seen.map(\.pid) == [7, 0] && seen.map(\.isPassing) == [false, true])
        #expect(seen.map(\.crash) == [nil, "failed with the result signal"])
    }
}
