import Model
import Store

// Gives each node a unique number, from which its address in the tunnel between nodes follows.
//
// The number is derived from the node's random ID. If another node has it, the next free one is taken.

extension ConnectionRules {
    /// The largest number that leaves a node an address in the `nodePool`.
    private static let lastNodeNumber: UInt32 = 65_000

    /// Gives a node the number from which its address in the tunnel follows.
    static func numberNode(_ node: inout Node, _ tx: Transaction) {
        node.networkNumber = tx.earlier.lacksNodeNumbers ? 0 : freeNetworkNumber(for: node.id, tx.store)
    }

    static func freeNetworkNumber(for node: NodeID, _ store: ReplicatedStore) -> UInt32 {
        var number = UInt32(node.low % UInt64(Self.lastNodeNumber)) + 1
        while store.indexes.nodes.numbers.contains(number) { number = number % Self.lastNodeNumber + 1 }
        return number
    }

    /// Numbers the nodes that have no number yet.
    static func numberAllNodes(_ tx: inout Transaction) {
        for var node in tx.store.nodes.values where node.networkNumber == 0 {
            node.networkNumber = freeNetworkNumber(for: node.id, tx.store)
            tx.putSilently(node)
        }
    }
}
