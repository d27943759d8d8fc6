/// A message that may quote what programs have printed.
package protocol QuotingOutput {
    /// Leaves only Conclave's own words.
    mutating func dropOutputs()
}

extension QuotingOutput {
    package var withOutputsDropped: Self {
        var copy = self
        copy.dropOutputs()
        return copy
    }
}

extension Array: QuotingOutput where Element: QuotingOutput {
    package mutating func dropOutputs() { for index in indices { self[index].dropOutputs() } }
}

extension Fault: QuotingOutput {
    /// A fault without any words would count as none.
    fileprivate static let dropped = "the output is not shown"

    package mutating func dropOutputs() {
        if text.isEmpty, !output.isEmpty { text = Self.dropped }
        output = ProgramOutput()
    }
}

extension Explained {
    fileprivate mutating func dropOutputOfFault() {
        if let quoting = fault, !quoting.output.isEmpty { fault = quoting.withOutputsDropped }
    }
}

// MARK: - Stored objects

extension TaskStatus: QuotingOutput {
    package mutating func dropOutputs() {
        dropOutputOfFault()
        folder?.dropOutputOfFault()
    }
}

extension TaskTrouble: QuotingOutput {
    package mutating func dropOutputs() { dropOutputOfFault() }
}

extension Rollout: QuotingOutput {
    package mutating func dropOutputs() {
        dropOutputOfFault()
        troubles.dropOutputs()
        unreachable.dropOutputs()
    }
}

extension Service: QuotingOutput {
    package mutating func dropOutputs() { updateStatus?.dropOutputOfFault() }
}

extension Secret: QuotingOutput {
    package mutating func dropOutputs() {
        rotation?.dropOutputOfFault()
        if let remark = rotation?.remark, !remark.output.isEmpty {
            rotation?.storeRemark(remark.withOutputsDropped)
        }
        lastCheck?.fault?.dropOutputs()
        if lastCheck?.warning.isEmpty == false { lastCheck?.warning = Fault.dropped }
        for index in versions.indices { versions[index].hook?.dropOutputOfFault() }
    }
}

// MARK: - Answers

extension HeldVersion: QuotingOutput {
    package mutating func dropOutputs() {
        commandOutput = ProgramOutput()
        if let quoting = fault, !quoting.output.isEmpty { fault = quoting.withOutputsDropped }
    }
}

extension ShownTask: QuotingOutput {
    package mutating func dropOutputs() {
        task?.status?.dropOutputs()
        held.dropOutputs()
    }
}

extension ShownService: QuotingOutput {
    package mutating func dropOutputs() {
        service?.dropOutputs()
        holdReason?.fault?.dropOutputs()
        restartProblem?.fault?.dropOutputs()
    }
}

extension ShownSecret: QuotingOutput {
    package mutating func dropOutputs() { secret?.dropOutputs() }
}

extension ShownRollout: QuotingOutput {
    package mutating func dropOutputs() {
        rollout?.dropOutputs()
        waiting.dropOutputs()
    }
}

extension Reply: QuotingOutput {
    /// Covers the lists that waiting commands read.
    package mutating func dropOutputs() {
        switch result {
        case .tasks(var list)?:
            list.tasks.dropOutputs()
            result = .tasks(list)
        case .services(var list)?:
            list.services.dropOutputs()
            result = .services(list)
        case .secrets(var list)?:
            list.secrets.dropOutputs()
            result = .secrets(list)
        case .rollouts(var list)?:
            list.rollouts.dropOutputs()
            result = .rollouts(list)
        default: break
        }
    }
}
