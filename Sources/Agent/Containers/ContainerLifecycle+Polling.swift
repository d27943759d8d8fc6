import DockerJSON
import Meanings
import Model
import Text

// MARK: - Polling the engine until it knows how a container started or ended

extension ContainerLifecycle {
    struct Poll {
        var lookup: Lookup
        /// The moment from which the timeout runs.
        var since: Moment
    }

    /// How long the engine may take to report a program's exit status or state: the engine may be restarting.
    private static let pollTimeout = Duration.seconds(20)
    /// The exit code after SIGKILL.
    private static let killCode: Int32 = 137

    mutating func awaitExitStatus(at now: Moment) -> [Effect] {
        isInGracePeriod = false
        return [.cancelTimer(.grace)] + beginPoll(at: now)
    }

    mutating func beginPoll(at now: Moment) -> [Effect] { advancePoll(newLookup, since: now, at: now) }

    mutating func continuePoll(_ poll: Poll, _ answer: EngineAnswer, at now: Moment) -> [Effect] {
        advancePoll(continueLookup(poll.lookup, answer), since: poll.since, at: now)
    }

    private mutating func advancePoll(_ progress: LookupProgress, since: Moment, at now: Moment) -> [Effect] {
        switch progress {
        case .next(let lookup, let operation):
            let poll = Poll(lookup: lookup, since: since)
            return enter(hasProgram ? .exiting(poll) : .starting(.polling(poll)), awaiting: operation)
        case .found(let found) where found.isRunning && !hasProgram:
            state = .starting(.attaching(found, since: since))
            return [.findProgram(pid: found.pid)]
        case .found(let found) where found.isRunning:
            return pollAgain("the container engine reports that it is still running", since: since, at: now)
        case .found(let found) where found.isPassing:
            return pollAgain("the container is being stopped or removed", since: since, at: now)
        // After a reboot, Podman shows a container that was running as newly created. The record knows better, and the
        // difference matters: a program that never began has touched no data.
        case .found(let found) where !found.hasRun && record?.program != nil:
            return reportEnd(-1, "the exit status is unknown: the engine has reset the container, as after a reboot")
        // An engine that refuses a start gives a reason. Without one it has lost the request, which is not the task's fault.
        case .found(let found) where !found.hasRun && found.error.isEmpty:
            return reportFailure(Fault(.engineFailed, text: "the container was never started"))
        case .found(let found) where !found.hasRun: return reportFailure(.refusedStart(found.error))
        // Podman 4 never reports an out-of-memory kill, and Docker may report it after the exit.
        case .found(let found)
        where found.exitCode == Self.killCode && !found.ranOutOfMemory && found.error.isEmpty && !isKilled:
            return enter(.explainingKill, awaiting: .findMemoryKill(container: found.id))
        case .found(let found):
            return reportEnd(
                found.exitCode, found.ranOutOfMemory ? .outOfMemory : Fault(engineSays: found.error, as: ""))
        case .gone:
            return hasProgram ? reportEnd(-1, "the container was removed") : reportFailure("the container is gone")
        case .failed(let error):
            // The container may be running; if it were given up, it would run beside its replacement (E4).
            let mayRun = error.isUnreachable && record?.program == nil && record?.boot == boot
            return pollAgain(error.fault, since: mayRun ? now : since, at: now)
        }
    }

    mutating func pollAgain(_ reason: Fault, since: Moment, at now: Moment) -> [Effect] {
        guard now < since + Self.pollTimeout else {
            return hasProgram ? reportEnd(-1, reason.prefixed("the exit status is unknown: ")) : reportFailure(reason)
        }
        return advancePoll(delayedLookup, since: since, at: now)
    }

    mutating func reportKill(_ isForMemory: EngineAnswer) -> [Effect] {
        reportEnd(Self.killCode, (try? isForMemory.get())?.bool == true ? .outOfMemory : "")
    }

    /// A program that ended before it was found is still reported as started first (E2).
    private mutating func reportEnd(_ code: Int32, _ reason: Fault) -> [Effect] {
        state = .over
        let end = Effect.report(.ended(code: code, reason: reason))
        return hasProgram ? [end] : [.report(.started(pid: 0)), end]
    }

    mutating func reportFailure(_ reason: Fault) -> [Effect] {
        state = .over
        return [.report(.failed(reason: reason))]
    }
}
