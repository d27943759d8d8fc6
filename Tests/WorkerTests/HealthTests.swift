import Meanings
import Model
import Testing
import Wire

@testable import Worker

@Suite struct HealthWatchTests {
    private func at(_ seconds: UInt64) -> Moment { Moment(milliseconds: seconds * 1000) }

    private func check(_ change: (inout HealthCheck) -> Void = { _ in }) -> HealthCheck {
        var check = HealthCheck()
        check.test = ["CMD", "true"]
        check.intervalMilliseconds = 10_000
        check.retries = 2
        change(&check)
        return check
    }

    @Test func `the first check is due an interval after the start, and each later one an interval after the last`() {
        var watch = HealthWatch(check(), started: at(0))
        #expect(watch.due == at(10))
        #expect(watch.beginCheck(at: at(9)) == nil)
        #expect(watch.beginCheck(at: at(10)) == 1)
        #expect(watch.beginCheck(at: at(30)) == nil)
        #expect(watch.checkFinished(1, .passed, at: at(13)) == .healthy)
        #expect(watch.due == at(23))
        #expect(watch.beginCheck(at: at(23)) == 2)
        #expect(watch.checkFinished(2, .passed, at: at(24)) == .unchanged)
    }

    /// When a task is found healthy or unhealthy, in milliseconds, and after how many checks.
    private func verdict(_ check: HealthCheck, isEarly: Bool, passesFrom: UInt64) -> (at: UInt64, checks: UInt64) {
        var watch = HealthWatch(check, started: at(0), isCheckedEarly: isEarly)
        while let now = watch.due, let number = watch.beginCheck(at: now) {
            let time = (now - at(0)).milliseconds
            if watch.checkFinished(number, time >= passesFrom ? .passed : .failed("no"), at: now) != .unchanged {
                return (time, number)
            }
        }
        return (0, 0)
    }

    @Test(arguments: [0, 7000, 45_000] as [UInt64])
    func `early checks find a task healthy sooner, and unhealthy no sooner`(period: UInt64) {
        let check = check { $0.startPeriodMilliseconds = period }
        let failed = verdict(check, isEarly: true, passesFrom: .max)
        #expect(failed.at == verdict(check, isEarly: false, passesFrom: .max).at && failed.checks < 45)
        for ready: UInt64 in [0, 900, 3000, 12_000] {
            #expect(verdict(check, isEarly: true, passesFrom: ready).at <= ready * 4 / 3 + 50)
        }
    }

    @Test func `a stated interval for the start is kept`() {
        let check = check { ($0.startPeriodMilliseconds, $0.startIntervalMilliseconds) = (60_000, 3000) }
        #expect(verdict(check, isEarly: true, passesFrom: 0) == (3000, 1))
    }

    @Test(arguments: [(false, false), (true, false), (false, true)])
    func `a task with a volume gets no early check`(inImage: Bool, inSpec: Bool) {
        var bench = Bench()
        bench.activate()
        var (task, prepared) = (bench.task(1, secrets: 0), PreparedTask())
        task.spec?.program?.health = check()
        task.spec?.program?.mounts = inSpec ? [Mount { $0.type = .volume }] : []
        prepared.hasImageVolume = inImage
        _ = bench.step(bench.assignment(1, .complete, [bench.change(task)]))
        _ = bench.step(.runner(task.id, .prepared(prepared)))
        _ = bench.step(.runner(task.id, .program(.started(pid: 7))))
        bench.now = bench.now + .milliseconds(100)
        #expect(bench.step(.wake).names.contains("check") == !(inImage || inSpec))
    }

    @Test func `enough failures in a row make a task unhealthy, and a success resets the count`() {
        var watch = HealthWatch(check(), started: at(0), isHealthy: true)
        var now: UInt64 = 0
        func next(_ result: HealthWatch.Result) -> HealthWatch.Verdict {
            now += 10
            let number = watch.beginCheck(at: at(now)) ?? 0
            return watch.checkFinished(number, result, at: at(now))
        }
        #expect(next(.failed("a")) == .unchanged)
        #expect(next(.passed) == .unchanged)
        #expect(next(.failed("b")) == .unchanged)
        #expect(next(.failed("c")) == .unhealthy("c"))
    }

    @Test func `failures in the start period do not count, and the first success ends it`() {
        var watch = HealthWatch(
            check {
                $0.startPeriodMilliseconds = 60_000
                $0.startIntervalMilliseconds = 1_000
            }, started: at(0))
        for second: UInt64 in 1...5 {
            #expect(watch.beginCheck(at: at(second)) == second)
            #expect(watch.checkFinished(second, .failed("early"), at: at(second)) == .unchanged)
        }
        #expect(watch.beginCheck(at: at(6)) == 6)
        #expect(watch.checkFinished(6, .passed, at: at(6)) == .healthy)
        #expect(watch.due == at(16))
        _ = watch.beginCheck(at: at(16))
        #expect(watch.checkFinished(7, .failed("x"), at: at(16)) == .unchanged)
        _ = watch.beginCheck(at: at(26))
        #expect(watch.checkFinished(8, .failed("y"), at: at(26)) == .unhealthy("y"))
    }

    @Test func `the result of an earlier check is ignored`() {
        var watch = HealthWatch(check(), started: at(0))
        #expect(watch.checkFinished(0, .passed, at: at(1)) == .unchanged)
        #expect(watch.beginCheck(at: at(10)) == 1)
        #expect(watch.checkFinished(1, .failed("x"), at: at(11)) == .unchanged)
        #expect(watch.checkFinished(1, .passed, at: at(12)) == .unchanged)
        #expect(!watch.isHealthy)
    }

    @Test func `the image supplies the health check settings that the service leaves out`() {
        let image = check { $0.timeoutMilliseconds = 7 }
        var own = HealthCheck()
        own.intervalMilliseconds = 5
        let both = own.withDefaults(image)
        #expect(both.test == ["CMD", "true"] && both.intervalMilliseconds == 5 && both.timeoutMilliseconds == 7)
        own.test = ["NONE"]
        #expect(!own.withDefaults(image).isOn)
        #expect(!HealthCheck().withDefaults(nil).isOn)
    }
}
