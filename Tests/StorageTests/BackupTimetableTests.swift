import Model
import Storage
import Testing

@Suite struct BackupTimetableTests {
    private func second(_ count: Int) -> Moment { .zero + .seconds(count) }

    /// Leads a resting timetable to the point where it stores a due backup.
    private func beginBackup(_ timetable: inout BackupTimetable, at now: Moment) {
        #expect(timetable.step(.wake, at: now) == [.checkFolder])
        #expect(timetable.step(.dueIn(.zero), at: now) == [.readState])
        #expect(timetable.step(.stateRead, at: now) == [])
    }

    @Test func `the folder is checked when a backup is due, and at least every ten minutes`() {
        var timetable = BackupTimetable(every: .seconds(86400), nodeName: "m1")
        #expect(timetable.step(.wake, at: second(0)) == [.checkFolder])
        #expect(timetable.step(.dueIn(.seconds(630)), at: second(0)) == [.wakeAt(second(600))])
        #expect(timetable.step(.wake, at: second(599)) == [.wakeAt(second(600))])
        #expect(timetable.step(.wake, at: second(600)) == [.checkFolder])
        #expect(timetable.step(.dueIn(.seconds(30)), at: second(600)) == [.wakeAt(second(630))])
    }

    @Test func `the pause after a failure doubles up to an hour, and a success resets it`() {
        var timetable = BackupTimetable(every: .seconds(86400), nodeName: "m1")
        var now = 0
        for pause in [300, 600, 1200, 2400, 3600, 3600] {
            beginBackup(&timetable, at: second(now))
            #expect(timetable.step(.failed("full"), at: second(now)).first == .logFailure("full"))
            now += pause
            #expect(timetable.step(.wake, at: second(now - 1)) == [.wakeAt(second(now))])
        }
        beginBackup(&timetable, at: second(now))
        _ = timetable.step(.stored(index: Index(7)), at: second(now))
        beginBackup(&timetable, at: second(now + 600))
        #expect(timetable.step(.failed("full"), at: second(now + 600)).last == .wakeAt(second(now + 900)))
    }

    @Test func `rotated keys have the folder checked at once, or right after the backup that they overtook`() {
        var timetable = BackupTimetable(every: .seconds(86400), nodeName: "m1")
        beginBackup(&timetable, at: second(0))
        #expect(timetable.step(.outdated, at: second(1)) == [])
        #expect(timetable.step(.stored(index: Index(7)), at: second(2)).last == .wakeAt(second(2)))
        beginBackup(&timetable, at: second(2))
        #expect(timetable.step(.stored(index: Index(9)), at: second(3)).last == .wakeAt(second(603)))
        #expect(timetable.step(.outdated, at: second(4)) == [.checkFolder])
    }

    @Test func `a missing leader counts as a failure only after a minute`() {
        var timetable = BackupTimetable(every: .seconds(100), nodeName: "m1")
        let failure: [BackupTimetable.Effect] = [
            .logFailure("no leader"), .record(NoteBackup(.failed, reason: "m1: no leader"), number: 1),
            .wakeAt(second(159)),
        ]
        for now in 0..<60 {
            _ = timetable.step(.wake, at: second(now))
            _ = timetable.step(.dueIn(.zero), at: second(now))
            let effects = timetable.step(.stateUnreadable("no leader"), at: second(now))
            #expect(effects == (now < 59 ? [.wakeAt(second(now + 1))] : failure))
        }
    }

    @Test func `a refused outcome is logged once, and sent again until there is a newer one`() {
        var timetable = BackupTimetable(every: .seconds(25), nodeName: "m1")
        let record = BackupTimetable.Effect.record(NoteBackup(.stored, index: Index(7)), number: 1)
        let refusal = BackupTimetable.Event.recordRefused(number: 1, "full")
        beginBackup(&timetable, at: second(0))
        #expect(timetable.step(.stored(index: Index(7)), at: second(0)) == [record, .wakeAt(second(25))])
        #expect(timetable.step(refusal, at: second(1)) == [.logRefusal("full"), .wakeAt(second(11))])
        #expect(timetable.step(.wake, at: second(11)) == [record, .wakeAt(second(25))])
        #expect(timetable.step(refusal, at: second(20)) == [.wakeAt(second(25))])
        for event in [BackupTimetable.Event.wake, .dueIn(.zero), .stateRead] {
            _ = timetable.step(event, at: second(25))
        }
        let newer = BackupTimetable.Effect.record(NoteBackup(.stored, index: Index(9)), number: 2)
        #expect(timetable.step(.stored(index: Index(9)), at: second(26)) == [newer, .wakeAt(second(51))])
        #expect(timetable.step(refusal, at: second(27)) == [.wakeAt(second(51))])
        #expect(timetable.step(.wake, at: second(40)) == [.wakeAt(second(51))])
    }
}
