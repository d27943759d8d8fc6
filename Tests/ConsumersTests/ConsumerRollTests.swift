import Consumers
import Model
import Testing

@Suite final class ConsumerRollTests {
    private var core = ConsumerRoll()
    private let db = GrantPosition(grant: "db", volume: "")
    private let id = ConsumerID.container("c")

    /// Process `pid` starts in second `pid`.
    private func state(pid: Int32, _ health: ConsumerState.Health = .sound, of other: ConsumerID? = nil)
        -> ConsumerState
    {
        var seen = ConsumerState(other ?? id, name: "web")
        (seen.pid, seen.health, seen.folders) = (pid, health, [db: []])
        seen.started = Timestamp(seconds: UInt64(pid))
        return seen
    }

    @discardableResult
    private func step(_ event: ConsumerRoll.Event, at seconds: UInt64) -> [String] {
        core.step(event, at: Moment(milliseconds: seconds * 1000)).map { effect in
            switch effect {
            case .joined: "joined"
            case .left: "left"
            case .failed(_, let reason): reason
            }
        }
    }

    private func crash(at seconds: UInt64) -> [String] {
        step(.ended(id, crash: "crashed", Timestamp(seconds: seconds)), at: seconds)
    }

    @Test func `a consumer stays on the roll until its end is judged`() {
        #expect(step(.seen(state(pid: 1)), at: 1) == ["joined"])
        #expect(step(.processEnded(id, pid: 1), at: 2) == [] && core.usedFolders == [db])
        #expect(crash(at: 3) == ["web crashed", "left"] && core.usedFolders == [])
    }

    @Test func `neither a stop nor the end of the engine is a failure`() {
        step(.seen(state(pid: 1)), at: 1)
        step(.stopping(id, Timestamp(seconds: 2)), at: 2)
        #expect(crash(at: 3) == ["left"])
        step(.seen(state(pid: 4)), at: 4)
        step(.processEnded(id, pid: 4), at: 5)
        #expect(step(.wake, at: 35) == ["left"] && core.nextWake == nil)
    }

    @Test func `an engine that has not noticed an end is asked until it knows the exit code`() {
        step(.seen(state(pid: 1)), at: 1)
        #expect(!core.awaitsExitCode(after: state(pid: 1)))
        step(.processEnded(id, pid: 1), at: 2)
        step(.seen(state(pid: 1)), at: 30)
        #expect(core.awaitsExitCode(after: state(pid: 1)) && step(.wake, at: 40) == [])
        var ended = state(pid: 0)
        ended.crash = "crashed"
        step(.seen(ended), at: 41)
        #expect(!core.awaitsExitCode(after: ended))
        // The container is removed before the verdict.
        step(.seen(state(pid: 0)), at: 42)
        #expect(step(.wake, at: 46) == ["web crashed", "left"])
    }

    @Test func `an engine that never notices an end does not keep the consumer on the roll`() {
        step(.seen(state(pid: 1)), at: 1)
        step(.processEnded(id, pid: 1), at: 2)
        for second: UInt64 in 3...91 { step(.seen(state(pid: 1)), at: second) }
        #expect(step(.wake, at: 92) == ["left"])
    }

    @Test func `late events of an earlier process are ignored`() {
        step(.seen(state(pid: 5)), at: 5)
        step(.stopping(id, Timestamp(seconds: 4)), at: 6)
        #expect(step(.ended(id, crash: "crashed", Timestamp(seconds: 4)), at: 6) == [])
        #expect(crash(at: 7) == ["web crashed", "left"])
    }

    @Test func `a consumer that keeps crashing fails once, until it has recovered`() {
        for (start, end, counts) in [(1, 2, true), (3, 4, false), (5, 10, true)] {
            step(.seen(state(pid: Int32(start))), at: UInt64(start))
            #expect(crash(at: UInt64(end)).contains("web crashed") == counts)
        }
    }

    @Test func `a container that only the kernel knows fails by ending, unless its engine has named it since`() {
        for pid: Int32 in [1, 2] { step(.seen(state(pid: pid, of: .process(pid))), at: 2) }
        #expect(step(.seen(state(pid: 1)), at: 3) == ["left", "joined"])
        #expect(step(.processEnded(.process(1), pid: 1), at: 4) == [])
        #expect(step(.processEnded(.process(2), pid: 2), at: 4) == ["web has ended", "left"])
    }

    @Test func `turning unhealthy is one failure`() {
        step(.seen(state(pid: 1)), at: 1)
        #expect(step(.seen(state(pid: 1, .unhealthy)), at: 2) == ["web is unhealthy"])
        #expect(step(.seen(state(pid: 1, .unhealthy)), at: 3) == [])
        #expect(crash(at: 1000) == ["left"])
    }

    @Test func `a unit that systemd has restarted has failed, and one that its owner has restarted has not`() {
        step(.seen(state(pid: 1, of: .unit("u"))), at: 1)
        #expect(step(.seen(state(pid: 2, of: .unit("u"))), at: 2) == ["left", "joined"])
        var again = state(pid: 3, of: .unit("u"))
        again.restarts = 1
        #expect(step(.seen(again), at: 3) == ["web ended and was restarted", "left", "joined"])
    }

    @Test func `a consumer that started before a swap and is found after it gets its notices`() {
        var notices = FolderNotices<String>()
        for (second, notice) in [(3, "old"), (5, "HUP"), (5, "HUP")] {
            notices.noteSwap(at: Timestamp(seconds: UInt64(second)))
            notices.noteNotice(notice)
        }
        let missed = [notices.noteArrival(of: state(pid: 2)), notices.noteArrival(of: state(pid: 6))]
        #expect(missed == [["HUP"], []])
    }

    @Test func `a restart brings back only what the last restart has ended`() {
        var notices = FolderNotices<String>()
        let all = ["crashed", "stopped", "other"].map { state(pid: 1, of: .unit($0)) }
        _ = notices.beginRestart(of: [all[0], all[1]], at: Timestamp(seconds: 2))
        for failed in [all[0], all[2]] { notices.noteFailure(of: failed, at: Timestamp(seconds: 3)) }
        let next = notices.beginRestart(of: [], at: Timestamp(seconds: 4))
        #expect(next == [all[0]])
    }

    @Test func `a second bad value fails like the first, and so does a crash long after a signal`() {
        for start: UInt64 in [10, 20] {
            step(.seen(state(pid: Int32(start))), at: start)
            step(.stopping(id, Timestamp(seconds: start)), at: start)
            #expect(crash(at: start + 1) == ["left"])
            step(.seen(state(pid: Int32(start) + 2)), at: start + 2)
            #expect(crash(at: start + 3) == ["web crashed", "left"])
        }
        step(.seen(state(pid: 30)), at: 30)
        step(.stopping(id, Timestamp(seconds: 31)), at: 31)
        #expect(crash(at: 1000) == ["web crashed", "left"])
    }
}
