import Bytes
import Meanings
import Model
import Wire

// A stop-first update leaves a task running until a node, usually its own, has shown that the successor can start.

extension Agent {
    /// Gives a value to the proof that it came for.
    ///
    /// - Returns: whether the task itself does not name the secret.
    mutating func takeLogin(_ value: SecretBox?, _ secret: SecretID, _ version: UInt64, beside id: TaskID) -> Bool {
        let login = SourceVersion(.secret(secret), version)
        guard let index = proofs.firstIndex(where: { $0.question.taskID == id && $0.question.login == login }) else {
            return false
        }
        proofs[index].login = value
        return tasks[id]?.task.spec?.secrets.contains { $0.secretID == secret } != true
    }

    mutating func beginProofs(_ effects: inout [Effect]) {
        for (question, login) in exchange(&proofs, with: []) {
            guard tasks[question.taskID]?.mayHoldValues != false else { continue }
            effects.append(.prove(question, credentials: login))
        }
    }

    mutating func recordProof(
        beside id: TaskID, _ revision: Revision, digest: String?, fault: Fault?, isNoPull: Bool, at now: Moment
    ) {
        var status = tasks[id]?.status ?? TaskStatus()
        guard tasks[id]?.mayHoldValues != false, revision > status.nextRevision else { return }
        // Only a successor that the leader may pass on to a node with another processor gets this reason.
        let obstacle = fault?.reason == .wrongProcessor ? nil : fault
        // A fault of the node says nothing about the successor, so the question stays open and the old task runs on.
        guard obstacle?.reason.isOfNode != true else { return postponeProofs(at: now) }
        proofBackoff.reset()
        status.nextRevision = revision
        status.nextDigest = digest ?? ""
        status.nextError = obstacle?.text ?? ""
        status.nextIsNoPull = isNoPull && !status.nextError.isEmpty
        guard tasks[id] != nil else {
            if isActive {
                guestProofs.append(
                    TaskReport {
                        $0.taskID = id
                        $0.status = status.bounded
                    })
            }
            return
        }
        tasks[id]?.status = status
        if !dirty.contains(id) { dirty.append(id) }
    }

    private mutating func postponeProofs(at now: Moment) {
        guard proofRetry == nil else { return }
        proofRetry = now + proofBackoff.takePause()
    }

    /// The node has dropped the registry's login, and is not told when an update no longer needs its answer. So it
    /// registers again: in a new session the dispatcher repeats the questions that are still open, with their logins.
    mutating func retryProofs(at now: Moment) {
        guard let due = proofRetry, due <= now else { return }
        proofRetry = nil
        if !isShuttingDown { owesDescription = true }
    }
}
