// The value in force for each field that a spec may leave out. Unless noted, the defaults are Docker Swarm's.

extension ClusterSpec {
    package var effectiveAuditDays: UInt32 { auditDays.orDefault(90) }
}

extension ProgramSpec {
    /// The time between the stop signal and the kill.
    package var graceMilliseconds: UInt64 { stopGraceMilliseconds ?? 10_000 }
}

extension BinaryInteger {
    /// A field that is not `optional` is zero when it was left out.
    package func orDefault(_ value: Self) -> Self { self == 0 ? value : self }
}

extension TaskSpec? {
    /// Whether the restart condition makes a clean end a task's last.
    package var isMeantToEnd: Bool {
        let condition = (self?.restart ?? RestartPolicy()).condition
        return condition == .none || condition == .onFailure
    }
}

extension ServiceSpec {
    /// Whether its tasks are meant to complete, and no schedule starts them again.
    package var runsOnce: Bool { job?.schedule.isEmpty ?? task.isMeantToEnd }
}
