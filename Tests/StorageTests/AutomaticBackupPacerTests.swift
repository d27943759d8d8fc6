import Model
import Storage
import Testing

struct AutomaticBackupPacerTests {
    private func at(_ seconds: Int) -> Moment { .zero + .seconds(seconds) }

    private func pacerAfterBackup(taking seconds: Int, isStored: Bool = true) -> AutomaticBackupPacer {
        var pacer = AutomaticBackupPacer()
        #expect(pacer.isDue(at: at(0)))
        pacer.noteStart(at: at(0))
        #expect(!pacer.isDue(at: at(0)))
        pacer.noteEnd(isStored: isStored, at: at(seconds))
        return pacer
    }

    @Test func `a value is backed up within a minute, anything else within an hour, and nothing twice`() {
        var pacer = pacerAfterBackup(taking: 0)
        #expect(!pacer.isDue(at: at(100_000)))
        pacer.noteChange(.withinHour, at: at(100))
        #expect(!pacer.isDue(at: at(1000)) && pacer.isDue(at: at(3700)))
        pacer.noteChange(.soon, at: at(1000))
        pacer.noteChange(.withinHour, at: at(1001))
        #expect(pacer.isDue(at: at(1005)))
    }

    @Test func `backups take at most a tenth of the time`() {
        var pacer = pacerAfterBackup(taking: 20)
        pacer.noteChange(.soon, at: at(20))
        #expect(!pacer.isDue(at: at(199)) && pacer.isDue(at: at(200)))
    }

    @Test func `a change during a backup, and a failure, each call for another`() {
        #expect(pacerAfterBackup(taking: 0, isStored: false).isDue(at: at(10)))
        var pacer = AutomaticBackupPacer()
        pacer.noteStart(at: at(0))
        pacer.noteChange(.soon, at: at(0))
        pacer.noteEnd(isStored: true, at: at(1))
        #expect(pacer.isDue(at: at(11)))
    }
}
