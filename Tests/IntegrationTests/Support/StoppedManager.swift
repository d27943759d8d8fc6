import Applying
import Cryptography
import Foundation
import Linux
import Managing
import Meanings
import Model
import RaftLog
import Storage
import Store
import Testing
import Wire

@testable import Node

/// The log of a manager whose daemon is stopped, for tests that need what only a badly timed crash would leave.
struct StoppedManager {
    let name: String
    private let environment = LinuxEnvironment()
    private let identity: LogIdentity
    private let keys: LogKeys
    private let snapshots: LogFolder
    private let recovered: RecoveredMember

    init(_ name: String, of cluster: TestCluster) throws {
        self.name = name
        let path = cluster.state(name).path
        let (node, keyring) = try #require(try StateDirectory(environment, path).loadNode())
        identity = LogIdentity(node)
        keys = LogKeys(keyring)
        snapshots = LogFolder(environment.files, "\(path)/snapshots")
        recovered = try RecoveredMember.open(
            LogFolder(environment.files, "\(path)/log"), snapshots: snapshots, identity: identity, keys: keys,
            hasBegun: true)
    }

    private var hardState: HardState { recovered.log.hardState(of: identity.member) }
    var term: Term { hardState.term }
    /// Orders logs as an election does.
    var end: (Term, Index) { (recovered.log.entries.last?.term ?? recovered.store.term, recovered.log.lastIndex) }

    private func store(at index: Index) throws -> ReplicatedStore {
        var store = recovered.store
        for entry in recovered.log.entries where entry.index <= index { _ = try store.apply(entry) }
        return store
    }

    /// Appends entries of the log's own level, as if this manager had led `term` and crashed before it sent them.
    func appendUncommitted(_ commands: [Command], in term: Term) throws {
        let store = try store(at: recovered.log.lastIndex)
        var index = store.index
        let entries = commands.map { command in
            index = index.next
            return Entry(
                term: term, index: index, kind: .command, minLevel: max(store.statedLevel ?? 0, command.raisedLevel),
                body: Proposal(command, at: store.time).encoded())
        }
        let state = HardState(term: term, vote: identity.member, commit: hardState.commit)
        try recovered.writer.append(LogBatch(hardState: state, entries: entries))
    }

    /// Replaces the log up to `index`, which a majority must have, with a snapshot in the format of its level.
    func takeSnapshot(at index: Index) throws {
        let store = try store(at: index)
        try #require(store.index > recovered.store.index, "\(name) has no entry after its snapshot")
        let head = SnapshotMark(index: store.index, term: store.term, configuration: store.configuration)
        let writer = try SnapshotWriter(
            snapshots, identity: identity, keys: keys, head: head, level: store.level, random: SecureGenerator())
        var saved = store.snapshot()
        while try writer.appendNext(of: &saved) {}
        var state = hardState
        state.commit = max(state.commit, store.index)
        try recovered.writer.append(LogBatch(hardState: state, snapshot: try writer.finish()))
    }
}

extension Command {
    fileprivate var raisedLevel: UInt32 { if case .raiseLevel(let raise) = self { raise.level } else { 0 } }
}
