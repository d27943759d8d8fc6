import Bytes
import Meanings
import Model
import Testing
import Wire

@testable import Reporting
@testable import Store

@Suite struct IndexTests {
    private let at = ApplyContext(index: Index(1), time: Timestamp(seconds: 1))

    @Test func `a node's condition and warnings follow its row, and a copy of the store keeps its own`() {
        var store = ReplicatedStore()
        var node = Node { ($0.id, $0.name) = (NodeID(high: 1, low: 1), "w1") }
        node.description = NodeDescription { $0.warnings = ["swap is on"] }
        store.transact(at) { $0.put(node) }
        let before = store
        node.description = NodeDescription()
        node.status = NodeStatus { $0.state = .down }
        store.transact(at) { $0.put(node) }
        #expect(
            ProblemFinder(store, at: .zero).problems.map(\.knownCode) == [.nodeDown]
                && store.condition(of: node.id)?.isDown == true)
        store.transact(at) { $0.remove(node) }
        #expect(store.condition(of: node.id)?.isDown == nil)
        #expect(ProblemFinder(before, at: .zero).problems.map(\.sentence) == ["node w1: swap is on"])
        #expect(before.condition(of: node.id)?.isDown == false)
    }

    @Test func `versions are counted by their payload keys`() {
        var store = ReplicatedStore()
        var secret = Secret { $0.id = SecretID(high: 1, low: 1) }
        for (number, epoch) in zip(UInt64(1)..., [1, 1, 2, 1] as [UInt8]) {
            let envelope = Bytes([8, 1, 16, epoch, 0, 0, 0, 0, 0])
            secret.versions.append(StoredVersion { ($0.number, $0.sealed) = (number, envelope) })
        }
        store.transact(at) { $0.put(secret) }
        #expect(store.indexes.secrets.payloadEpochs == [1: 3, 2: 1])
        secret.versions.removeFirst(3)
        store.transact(at) { $0.put(secret) }
        #expect(store.indexes.secrets.payloadEpochs == [1: 1])
    }

    @Test(arguments: [[1, 1, 1], [1, 2, 1]] as [[UInt8]])
    func `an edit in place keeps the counts of the payload keys, and leaves a copy of the store as it was`(
        epochs: [UInt8]
    ) {
        func version(_ number: UInt64, _ epoch: UInt8) -> StoredVersion {
            StoredVersion { ($0.number, $0.sealed) = (number, Bytes([8, 1, 16, epoch, 0, 0, 0, 0, 0])) }
        }
        var secret = Secret { $0.id = SecretID(high: 1, low: 1) }
        secret.versions = zip(1..., epochs).map(version)
        var store = ReplicatedStore()
        store.transact(at) { $0.put(secret) }
        let before = store
        store.transact(at) { tx in
            tx.edit(secret: secret.id, revising: .object) { secret, _ in
                secret.versions.remove(at: 1)
                secret.versions.append(version(4, 3))
            }
        }
        #expect(store.indexes.secrets.payloadEpochs == [1: 2, 3: 1])
        #expect(store.changes.map(\.action) == [.created, .updated])
        #expect(store.weight == before.weight)
        #expect(before.secrets[secret.id]?.versions == secret.versions)
    }

    @Test func `an edit in place copies no version`() {
        let id = SecretID(high: 1, low: 1)
        func address(in store: ReplicatedStore) -> Int {
            unsafe store.keptVersions(of: .secret(id)).withUnsafeBufferPointer { Int(bitPattern: $0.baseAddress) }
        }
        var store = ReplicatedStore()
        store.putRow(Secret { ($0.id, $0.versions) = (id, [StoredVersion { $0.number = 1 }]) })
        let before = address(in: store)
        store.transact(at) { $0.edit(.secret(id), revising: .nothing) { object, _ in object.versions[0].note = "new" } }
        #expect(store.secrets[id]?.versions.map(\.note) == ["new"])
        #expect(address(in: store) == before)
    }

    @Test func `an ordered map finds keys in the ranges of leaves that it has dropped`() {
        var map = OrderedMap<Int, Int>()
        for key in 0..<400 { map[key] = key }
        for key in Array(0..<70) + Array(128..<260) { map[key] = nil }
        #expect(map.first(from: 3)?.key == 70 && map.first(from: 200)?.key == 260)
        for key in (-100..<260).reversed() { map[key] = key }
        #expect(map.values == Array(-100..<400))
        #expect(map.values(of: Array(-200..<500)) == map.values)
    }
}
