import Applying
import Bytes
import Managing
import Meanings
import Membership
import Model
import Platform
import RaftLog
import Sealing
import Storage
import Store

/// Recovers the state of a stopped manager whose cluster can no longer help it.
///
/// Holds the state directory's lock throughout, so that no daemon starts meanwhile.
package final class Recovery {
    /// The state that the manager's log and snapshots still hold.
    package struct Found {
        package fileprivate(set) var store: ReplicatedStore
        /// The last usable entry.
        package let last: LogPosition
        /// The first damaged position, in words; `nil`: nothing is damaged.
        package let damage: String?
        /// The last entry of which there is any trace; the entries after `last` are lost.
        package let reached: Index
        /// Whether the state includes the cluster object; otherwise only a backup helps.
        package var hasCluster: Bool { store.cluster != nil }
        package var services: Int { store.serviceCount }
        package var secrets: Int { store.secrets.count }
        /// The names of the other managers, as far as there is a trace of them.
        package let others: [String]
        /// Whether this manager knew of managers that the readable entries do not show, so that there were later ones.
        package let lacksKnownManagers: Bool
        /// Whether this manager knew of no other when it last ran, whatever the rest of its log says.
        package let isAlone: Bool
    }

    private let environment: any Environment
    private let state: StateDirectory
    private let identity: NodeIdentity
    private let keyring: Keyring
    /// Whether the daemon may need a key when it starts, as the recovery has.
    package private(set) var needsKey = false

    /// Takes the lock of a manager's state directory `path`.
    ///
    /// - Parameter unlock: the recovery key, the unlock key, the passphrase or the unlock file's content, if the manager is locked.
    /// - Parameter memory: has the key if the manager has run since the host's boot.
    /// - Throws: `Failure`: `conflict` while a daemon runs on it.
    package init(
        _ environment: any Environment, state path: String, unlock: SecretBox? = nil, memory: (any BootMemory)? = nil
    ) throws(Failure) {
        self.environment = environment
        var isThere = false
        do throws(SystemError) {
            for name in ["identity", "identity.copy"] where !isThere {
                isThere = try environment.files.status("\(path)/\(name)") != nil
            }
        } catch {
            throw Failure(.unspecified, "the state directory can't be used", why: "\(error)")
        }
        guard isThere else {
            throw Failure(.notFound, "there is no node state in \(path)", try: "--state-dir")
        }
        state = StateDirectory(environment, path)
        do throws(Failure) { try state.openAndLock() } catch {
            guard error.code == .conflict else { throw error }
            throw Failure(.conflict, error.message, why: error.why, try: "stop it first")
        }
        let loaded: (NodeIdentity, Keyring)?
        do throws(Failure) { loaded = try state.loadNode() } catch  where error.code == .locked {
            let slots = try state.readLock().slots
            let remembered = memory?.bootKey.flatMap { key in slots.contains { $0.isOpened(by: key) } ? key : nil }
            needsKey = remembered == nil
            if let remembered {
                loaded = try state.loadNode(slotKey: remembered)
            } else if let unlock {
                loaded = try state.loadNode(slotKey: try KeySlot.findKey(for: unlock, among: slots))
            } else {
                let keys = slots.contains(where: \.isOpener) ? "" : ", unlock key or passphrase"
                throw Failure(.locked, "the manager is locked", try: "--unlock-file with its recovery key\(keys)")
            }
        }
        guard let (identity, keyring) = loaded else {
            throw Failure(.notFound, "there is no node state in \(path)", try: "--state-dir")
        }
        guard identity.member != .none else {
            throw Failure(
                .conflict, "node \(identity.name) is a worker", why: "only managers hold the cluster's state",
                try: "run this command on a manager")
        }
        self.identity = identity
        self.keyring = keyring
    }

    package var clusterID: ClusterID { identity.clusterID }
    package var name: String { identity.name }
    package var path: String { state.path }

    /// Reads all state that is left, as a leader with this log would have it. Changes nothing.
    package func salvageState() throws(Failure) -> Found {
        let log = LogFolder(environment.files, "\(state.path)/log")
        let snapshots = LogFolder(environment.files, "\(state.path)/snapshots")
        let salvage: Salvage
        do throws(LogError) {
            salvage = try Salvage(
                log: log, snapshots: snapshots, identity: LogIdentity(identity), keys: LogKeys(keyring))
        } catch {
            throw Failure(logError: error, stateDirectory: state.path)
        }
        let store = salvage.store
        let rows = store.allNodes.filter { $0.member != .none && $0.id != identity.nodeID }
        // The part of the log that added these managers may be lost.
        let known = identity.otherManagers.filter { manager in !rows.contains { $0.id == manager.nodeID } }
        let others = (rows.map(\.name) + known.map { $0.name.isEmpty ? $0.address : $0.name }).sorted()
        return Found(
            store: store, last: LogPosition(term: store.term, index: store.index),
            damage: salvage.damage.map { "\($0.file) is damaged or missing at byte \($0.offset)" },
            reached: salvage.reached, others: others, lacksKnownManagers: !known.isEmpty,
            isAlone: identity.otherManagers.isEmpty)
    }

    /// Makes this manager a cluster of one, with the state that was found. A crash midway leaves the old state or the
    /// new one.
    package func forceNewCluster(_ found: consuming Found) throws(Failure) {
        var store = found.store
        guard store.canForceNewCluster, keyring.cluster?.canFound(store.cluster) == true else {
            throw Failure(
                .conflict, "this manager can't recover the cluster",
                why: "it never received the cluster's state, or some of its keys",
                try: "another manager, or conclave backup restore")
        }
        var generator = environment.makeGenerator()
        let now = environment.time.wallClock
        var next = identity
        next.removed = false
        next.refound(from: store, by: keyring, at: now, from: &generator)
        store.forceNewCluster(with: next.row(keyring, availability: .active), at: now)
        try next.writeLog(store, keyring, environment.files, state.path, generator)
        do throws(SystemError) {
            try state.save(next)
            try state.adoptPreparedLog(next.incarnation)
        } catch {
            throw StateDirectory.unwritable(error)
        }
    }
}
