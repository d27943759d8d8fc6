import Meanings
import Model
import Testing
import Wire

struct DefaultsTests {
    @Test func `a cluster has a lease of five seconds, certificates of a week, and five ended tasks per position`() {
        var spec = ClusterSpec()
        #expect(spec.effectiveLease == .seconds(5) && spec.effectiveCertificateSeconds == 604_800)
        #expect(spec.effectiveTaskHistory == 5)
        (spec.leaseMilliseconds, spec.certificateSeconds, spec.taskHistory) = (1000, 2, 3)
        #expect(spec.effectiveLease == .seconds(1) && spec.effectiveCertificateSeconds == 2)
        #expect(spec.effectiveTaskHistory == 3)
    }

    @Test func `a service that leaves out its timings gets the defaults`() {
        #expect(ProgramSpec().graceMilliseconds == 10_000)
        #expect(UpdateConfig().effectiveParallelism == 1)
        #expect(UpdateConfig().effectiveMonitorMilliseconds == 5000)
        #expect(RestartPolicy().effectiveDelayMilliseconds == 5000)
        #expect(RestartPolicy().effectiveWindowMilliseconds == 5000)
    }

    @Test func `an explicit zero in an optional field is not replaced by the default`() {
        let program = ProgramSpec { $0.stopGraceMilliseconds = 0 }
        let update = UpdateConfig { ($0.parallelism, $0.monitorMilliseconds) = (0, 0) }
        let restart = RestartPolicy { $0.delayMilliseconds = 0 }
        #expect(program.graceMilliseconds == 0)
        #expect(update.effectiveParallelism == 0)
        #expect(update.effectiveMonitorMilliseconds == 0)
        #expect(restart.effectiveDelayMilliseconds == 0)
    }

    @Test func `a health check has Swarm's timings`() {
        let check = HealthCheck()
        #expect(check.effectiveIntervalMilliseconds == 30_000)
        #expect(check.effectiveStartIntervalMilliseconds == 5000)
        #expect(check.effectiveTimeoutMilliseconds == 30_000)
        #expect(check.effectiveRetries == 3)
    }

    @Test func `a request is tried for 30 seconds unless it says otherwise, and for ten minutes at most`() {
        let timeouts = [0, 1000, .max].map { requested in
            Request { $0.timeoutMilliseconds = requested }.effectiveTimeout
        }
        #expect(timeouts == [.seconds(30), .seconds(1), .seconds(600)])
    }

    @Test func `a node is active unless it asks for another availability`() {
        #expect(Availability.unspecified.effective == .active && Availability.drain.effective == .drain)
    }
}
