import Model

// A stop-first update leaves a task running until its node has the successor's image.

extension Agent {
    mutating func fetchNextImages(_ effects: inout [Effect]) {
        for next in exchange(&nextImages, with: []) {
            guard let held = tasks[next.taskID], held.mayHoldValues, held.task.spec?.container != nil else { continue }
            effects.append(.fetchImage(next, credentials: next.usesLogin ? held.registryLogin : nil))
        }
    }

    mutating func recordNextImage(of id: TaskID, _ revision: Revision, digest: String?, fault: Fault?) {
        guard let held = tasks[id], held.mayHoldValues, revision > held.status.nextRevision else { return }
        tasks[id]?.status.nextRevision = revision
        tasks[id]?.status.nextDigest = digest ?? ""
        tasks[id]?.status.nextError = fault.flatMap { $0.reason.isOfNode ? nil : $0.text } ?? ""
        if !dirty.contains(id) { dirty.append(id) }
    }
}
