import Meanings
import Model

// MARK: - Events and effects

extension ContainerLifecycle {
    package enum Event: Equatable, Sendable {
        // From the agent.
        case prepare(ContainerNeeds)
        /// `obstacle`: the reason why the files to mount could not be brought up to date.
        case start(obstacle: Fault?)
        /// Takes over from an earlier daemon, with the record that is on disk, if any.
        case adopt(ContainerRecord?, networks: [String])
        /// The task is no longer wanted. Only a pull can take so long that this matters.
        case abandonPull
        case stop(grace: Duration)
        case kill
        /// `noEngine`: the reason why this daemon has never found an engine.
        case cleanUp(noEngine: String?)

        // At any time.
        case answered(Int, EngineAnswer)
        case timerFired(Timer)
        case programExited

        // The results of system calls. The driver delivers each before it carries out the next effect.
        case recordCreated(Bool)
        case programSought(ProgramSearch)
        case watchdogSpawned(RecordedProcess?)
        case killSent(wasAlive: Bool)
    }

    package enum Effect: Equatable, Sendable {
        /// Answered once, by `answered` with the same number.
        case perform(Operation, number: Int)
        /// Sends a request whose answer does not matter.
        case send(EngineRequest)
        case startTimer(Timer, Duration)
        case cancelTimer(Timer)
        case dropCredentials
        /// Counts the task among the users of networks that exist already.
        case retainNetworks([String])

        /// Answered by `recordCreated`.
        case createRecord(ContainerRecord)
        case saveRecord(ContainerRecord)
        case deleteRecord

        /// Looks for the process that the engine names, and checks its mounts. Answered by `programSought`.
        case findProgram(pid: Int32)
        /// Looks for the processes of a record. Answered by `programSought`.
        case findRecorded(program: RecordedProcess, watchdog: RecordedProcess?)
        /// Answered by `watchdogSpawned`.
        case spawnWatchdog
        case dismissWatchdog
        /// Keeps the program's mounted files current, and delivers `programExited`.
        case watchProgram
        case closeMountedFiles
        case signalProgram(Int32)
        /// Answered by `killSent`.
        case killProgram

        // To the agent, which may send its next event from inside the report.
        case reportPrepared(Result<PreparedTask, PreparationFailure>)
        case report(TaskEvent)
        /// Reports `failed`, with the engine's reason explained in terms of the task's mounts.
        case reportRefusedStart(String)
        case reportCleanUp(failure: String?)
    }

    /// Work that takes time.
    package enum Operation: Equatable, Sendable {
        case engine(EngineRequest)
        /// Jobs of `LocalNetworks`, which all tasks of a node share.
        case ensureNetworks([NetworkRecipe])
        case leaveNetworks
        /// Answered with `Volumes`, the names of the unnamed volumes by target; a `Notice` for the user; whether any of
        /// them is `Kept`; and whether a kept one is `Shared` with another container.
        case findVolumes(targets: [String], mounted: [String], image: String)
        /// Refuses the mounts that Podman would silently get wrong, and answers with what to mount for the guarded sources.
        case checkMounts([Mount])
        /// Answered with the one of a Podman image's digests that is valid on all platforms; `null`: it is not known.
        case findIndex(image: String, digests: [String])
        /// Answered with whether the kernel has logged an out-of-memory kill in the container.
        case findMemoryKill(container: String)
        /// Copies the container's output to the task's own log.
        case saveOutput(container: String)
        case wait(Duration)
        /// The agent never gets a task's event from inside the call that starts or adopts the task.
        case waitForEndOfTurn
        /// Waits until it is known whether the host has an engine.
        case waitForEngineSearch
    }

    package enum Timer: Hashable, Sendable {
        case grace, unpause
    }

    /// The result of looking for a container's process 1 on the host.
    package enum ProgramSearch: Equatable, Sendable {
        case found(RecordedProcess, hasWatchdog: Bool)
        /// The process runs, but does not see the task's files; with the reason.
        case wronglyMounted(String)
        case missing
    }

    package enum PreparationFailure: Error, Equatable {
        case engine(EngineError)
        case imageMissing(EngineError)
        case wrongProcessor(ImageName, Processor)
        /// Somebody has removed the container or a network that was just made.
        case pruned(EngineError)
        /// In a proof: a network can't be made.
        case network(EngineError)
        case recordNotWritten
        /// The task was cleaned up before it was ready.
        case abandoned
    }
}
