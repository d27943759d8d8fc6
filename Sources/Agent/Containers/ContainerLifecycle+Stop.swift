// MARK: - Stopping
//
//     stop ──▶ stop signal ──grace period──▶ SIGKILL ──one second──▶ unpause ⟲
//
// A stop changes no state: the program's exit does.

extension ContainerLifecycle {
    /// The delay between a kill and an attempt to unpause a container that survived it.
    private static let unpauseDelay = Duration.seconds(1)

    /// A program runs, and may write data, for a while before the engine says that it has started. So a container that is
    /// starting gets its grace period too, and its signal as soon as its program is found.
    mutating func stopProgram(grace: Duration) -> [Effect] {
        guard !isInGracePeriod else { return [] }
        guard isRunning || isStarting else { return killProgram() }
        isInGracePeriod = true
        // Process 1 of a PID namespace ignores signals for which it has no handler.
        let deadline = Effect.startTimer(.grace, grace)
        return isRunning ? [.signalProgram(stopSignal), deadline] : [deadline]
    }

    /// A container that is just starting may still start, and is killed then.
    mutating func killProgram() -> [Effect] {
        guard !isOver else { return [] }
        isKilled = true
        return hasProgram ? [.killProgram] : followKill(wasAlive: false)
    }

    /// The engine is asked to remove a container whose program no signal has reached.
    mutating func followKill(wasAlive: Bool) -> [Effect] {
        guard !isOver else { return [] }
        guard wasAlive else { return containerID.map { [.send(.removeContainer($0))] } ?? [] }
        guard !isUnpausing else { return [] }
        isUnpausing = true
        return [.startTimer(.unpause, Self.unpauseDelay)]
    }

    /// Under cgroups v1, a paused process does not die even of SIGKILL.
    func unpauseContainer() -> [Effect] {
        guard isRunning else { return [] }
        let again = Effect.startTimer(.unpause, Self.unpauseDelay)
        return containerID.map { [.send(.unpauseContainer($0)), again] } ?? [again]
    }
}
