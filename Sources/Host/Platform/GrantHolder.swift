import Model

/// The runner of grants' tasks: folders whose consumers others start.
package protocol GrantHolder: Runner {
    /// Set before `startRunner`, and held weakly.
    var events: (any GrantHolderEvents)? { get set }
    /// Names a task's folder, before its files are prepared or adopted.
    func placeTask(_ task: TaskID, at position: GrantPosition)
    /// Begins to report, once the tasks of an earlier agent are adopted.
    func startHolding()
    /// Answers with the folder's path once it has its files, perhaps inside the call.
    func claimFolder(_ position: GrantPosition, wait: Duration, done: @escaping (Result<String, Failure>) -> Void)
    /// Looks for the consumers of a folder, one of which may have gone.
    func reviewConsumers(of position: GrantPosition)
    /// The host shuts down: consumers stop later than tasks, and keep their files until then.
    func keepFoldersForShutdown()
    /// Refuses the claims that wait, and reports no more. The folders stay.
    func stopHolding()
}

/// The events that a `GrantHolder` reports to the agent, and the questions that it asks.
package protocol GrantHolderEvents: AnyObject {
    func foldersDemanded(_ positions: [GrantPosition], hasPlugin: Bool)
    func consumersChanged(_ consumers: [Consumer], of task: TaskID)
    func consumerFailed(in task: TaskID, reason: String)
    /// The leader's reason for withholding a folder.
    func refusal(of position: GrantPosition) -> Failure?
    /// The reason for which a folder that was not refused has not come.
    var delayOfFolders: Failure { get }
    var notice: (String) -> Void { get }
    var inform: (String) -> Void { get }
}
