import Bytes
import Cryptography
import KeyManagement
import Model
import Sealing
import Testing
import Wire

/// A manager's purge with its keyring, which has keys of the epochs 1 to 3. The store names only the second.
private final class PurgeBench {
    enum Step: Equatable { case store, rotateLog, report }

    var keyring = Keyring()
    var keys = KeyState()
    var index = Index(10)
    private var purge = Purge(generator: SecureGenerator())
    private var now = Moment(milliseconds: 1000)
    private var write: ((inout Keyring) -> Void)?

    init() {
        var generator = SecureGenerator()
        for epoch in 1...3 as ClosedRange<UInt32> {
            keyring.addClusterKeys(ClusterKeyring([.payload, .unlock], epoch: epoch, random: &generator), lock: nil)
        }
        keyring.addLogKey(SecretBox(Random.secret(32, from: &generator)))
        (keys.keys, keys.lastEpoch, keys.purge) = (keyring.cluster?.names.filter { $0.epoch == 2 } ?? [], 2, Index(9))
    }

    func epochs(_ kind: KeyKind) -> [UInt32] { keyring.cluster?[kind].map(\.epoch) ?? [] }

    func step(_ event: Purge.Event, after pause: Duration = .zero) -> Step? {
        now = now + pause
        switch purge.step(event, keyring, keys: keys, index: index, at: now) {
        case .store(let change)?:
            write = change
            return .store
        case .rotateLog?: return .rotateLog
        case .report?: return .report
        case nil: return nil
        }
    }

    var delay: String? { purge.delay(at: now) }

    func finishWrite(isDone: Bool = true) -> Step? {
        if isDone { write?(&keyring) }
        return step(.stored(isDone: isDone))
    }

    func restart() { purge = Purge(generator: SecureGenerator()) }

    /// Takes a purge up to the rotation of the log key.
    func begin() { #expect(step(.tick) == .store && finishWrite() == .rotateLog) }
    func finish() { #expect(step(.logRotated) == .store && finishWrite() == .report) }
}

struct PurgeTests {
    private let bench = PurgeBench()

    @Test func `a rotation that the log does not finish is reported after 15 seconds, until it ends`() {
        #expect(bench.step(.tick) == .store && bench.finishWrite() == .rotateLog)
        #expect(bench.step(.tick, after: .seconds(14)) == nil && bench.delay == nil)
        #expect(bench.step(.tick, after: .seconds(1)) == nil && bench.delay?.contains("lacks the space") == true)
        #expect(bench.step(.logRotated) == .store && bench.delay == nil)
    }

    @Test func `old keys are destroyed only after the log key has rotated, and keys of later epochs stay`() {
        bench.begin()
        #expect(bench.step(.tick, after: .seconds(100)) == nil)
        #expect(bench.keyring.logKeys.count == 2 && bench.epochs(.payload) == [1, 2, 3])
        bench.finish()
        #expect(bench.keyring.logKeys.map(\.epoch) == [2] && bench.epochs(.payload) == [2, 3])
        #expect(bench.keyring.purged == Index(10) && bench.step(.tick, after: .seconds(100)) == nil)
    }

    @Test func `a key that is retired during a purge stays until the next one`() {
        bench.begin()
        (bench.keys.keys, bench.keys.purge, bench.index) = ([], Index(11), Index(11))
        bench.finish()
        #expect(bench.epochs(.payload) == [2, 3] && bench.keyring.purged == Index(10))
        bench.begin()
        bench.finish()
        #expect(bench.epochs(.payload) == [3] && bench.keyring.purged == Index(11))
    }

    @Test func `the unlock key that locks this keyring stays although it is retired`() {
        bench.keyring.lock = LockPolicy { ($0.autolock, $0.epoch) = (true, 1) }
        bench.begin()
        bench.finish()
        #expect(bench.epochs(.unlock) == [1, 2, 3] && !bench.keyring.wantedSlots.isEmpty)
    }

    @Test func `a purge that a crash interrupted is made again, but not before the store is loaded`() {
        bench.begin()
        bench.restart()
        (bench.keys.purge, bench.index) = (.zero, .zero)
        #expect(bench.step(.tick) == nil)
        bench.index = Index(5)
        bench.begin()
        bench.finish()
        #expect(bench.keyring.logKeys.map(\.epoch) == [3] && bench.keyring.purged == Index(5))
    }

    @Test func `a failed write is repeated after a second, and the log key rotates only once`() {
        #expect(bench.step(.tick) == .store && bench.finishWrite(isDone: false) == nil && bench.step(.tick) == nil)
        #expect(bench.step(.tick, after: .seconds(1)) == .store && bench.finishWrite() == .rotateLog)
        #expect(
            bench.step(.logRotated) == .store && bench.finishWrite(isDone: false) == nil && bench.step(.tick) == nil)
        #expect(bench.step(.tick, after: .seconds(1)) == .store && bench.finishWrite() == .report)
    }

    @Test func `purges in a row take a fifth of the time at most`() {
        bench.begin()
        #expect(bench.step(.tick, after: .seconds(2)) == nil)
        bench.finish()
        (bench.keys.purge, bench.index) = (Index(11), Index(11))
        #expect(bench.step(.tick, after: .seconds(7)) == nil && bench.step(.tick, after: .seconds(1)) == .store)
    }
}
