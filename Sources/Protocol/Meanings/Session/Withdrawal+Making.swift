import Model

extension Withdrawal {
    package init(_ task: TaskID, _ stage: WithdrawalStage) {
        taskID = task
        self.stage = stage
    }
}
