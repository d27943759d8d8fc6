import Bytes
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
            let held = tasks[question.taskID]
            // A leader of an earlier release names only the image.
            guard question.successor != nil || held?.task.spec?.container != nil, held?.mayHoldValues != false else {
                continue
            }
            effects.append(.prove(question, credentials: question.usesLogin ? held?.registryLogin : login))
        }
    }

    mutating func recordProof(beside id: TaskID, _ revision: Revision, digest: String?, fault: Fault?, isNoPull: Bool) {
        var status = tasks[id]?.status ?? TaskStatus()
        guard tasks[id]?.mayHoldValues != false, revision > status.nextRevision else { return }
        (status.nextRevision, status.nextDigest) = (revision, digest ?? "")
        status.nextError = fault.flatMap { $0.reason.isOfNode ? nil : $0.text } ?? ""
        status.nextIsNoPull = isNoPull && !status.nextError.isEmpty
        guard tasks[id] != nil else {
            if isActive { guestProofs.append(TaskReport { ($0.taskID, $0.status) = (id, status.bounded) }) }
            return
        }
        tasks[id]?.status = status
        if !dirty.contains(id) { dirty.append(id) }
    }
}
