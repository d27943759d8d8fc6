import Model
import SharedRules
import Store
import Text
import Wire

// The check of a new allowance while `refusesNestedBinds` holds. Today's nodes follow no link that a task could have
// planted.

extension AllowanceRules {
    /// Refuses an allowed path that lies inside a writable one, or the reverse. A task can plant links in a path that
    /// it may write, and so lead a mount below it anywhere.
    static func checkNesting(of allowance: Allowance, beside row: StackAllowances, _ store: ReplicatedStore)
        throws(Failure)
    {
        guard let path = BindPath(allowance.value) else { return }
        for other in store.allowances.values.filter({ $0.stack != row.stack }) + [row] {
            for held in other.allowances.filter({ $0.kind == .bind }).compactMap({ BindPath($0.value) })
            where held.canRedirect(path) || path.canRedirect(held) {
                throw Failure(
                    .conflict,
                    "\(path.path.printable) can't be allowed beside \(held.path.printable) of stack \(other.stack)",
                    why:
                        "a task that writes the outer path could replace the inner one with a link to any file of the host",
                    try: "paths beside each other, or the outer one with :ro")
            }
        }
    }
}
