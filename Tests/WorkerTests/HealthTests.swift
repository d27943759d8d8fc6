import Model
import Testing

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
