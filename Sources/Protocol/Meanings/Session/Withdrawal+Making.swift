import Model

extension Withdrawal {
    package init(_ task: TaskID, _ stage: WithdrawalStage) {
        self.init()
        taskID = task
        self.stage = stage
    }
}
