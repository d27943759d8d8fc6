import Meanings
import Model
import Queries
import SharedRules
import Store
import Text

// Problems with what opens a manager's disk. They show only at the next boot, when it is too late, so each running manager
// tries its openers and its unlock command, and reports the result.

extension ProblemFinder {
    var lockProblems: [Problem] {
        store.memberRows.flatMap { node -> [Problem] in
            guard let lock = node.description?.lock, node.status?.state == .ready else { return [] }
            return [failedCommand(lock, of: node), failedOpeners(lock, of: node)].compactMap(\.self)
        }
    }

    private func failedCommand(_ lock: NodeLock, of node: Node) -> Problem? {
        guard var fault = lock.commandFault?.bounded else { return nil }
        let name = store.shownName(node)
        fault.output = fault.output.asOneSentence
        return Problem(
            .unlockCommandFailed, .node(name, node.id),
            fault.prefixed("the unlock command of \(name) would not open it: "),
            try: "on that host, fix the command if it fails, and run: conclave swarm unlock-command")
    }

    private func failedOpeners(_ lock: NodeLock, of node: Node) -> Problem? {
        guard lock.isLocked, lock.since != .zero, lock.workingOpeners.isEmpty else { return nil }
        let name = store.shownName(node)
        let holders = lock.pairedHolders.compactMap { store.node($0.nodeID) }.map(store.shownName)
        let text = "\(name) would need the recovery key after a reboot"
        guard !holders.isEmpty else {
            var fault = lock.tpmFault?.bounded ?? Fault()
            fault.output = fault.output.asOneSentence
            return Problem(
                .openersFailed, .node(name, node.id), fault.prefixed("\(text), since its TPM fails: "),
                try: "repair the TPM, or join another host; or go without the lock: conclave swarm update --lock=false")
        }
        return Problem(
            .openersFailed, .node(name, node.id),
            "\(text), since none of its openers reaches it: \(Names.list((lock.tpm ? ["its TPM"] : []) + holders))",
            try:
                "start \(holders[0]), and let it connect to \(node.address.printable); if it is lost for good: "
                + "conclave node rm \(holders[0])")
    }
}
