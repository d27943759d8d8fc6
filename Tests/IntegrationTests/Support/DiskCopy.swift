import Bytes
import Foundation
import Linux
import Managing
import Model
import RaftLog
import Sealing
import Storage
import Store
import Wire

@testable import Node

/// A copy of a node's keyring, log and snapshots, as a thief or a backup of the host would have it.
struct DiskCopy {
    let keyring: Keyring
    private let identity: NodeIdentity
    private let folder: URL
    private let environment: LinuxEnvironment

    /// - Parameter node: one that is not locked, and takes no snapshot meanwhile.
    init(of node: String, in cluster: TestCluster) throws {
        folder = cluster.base.appending(path: "copy-\(UUID().uuidString)")
        // A running daemon may replace its keyring, which cp would refuse.
        // Each segment gets a folder of its own, so that one that does not open hides no other.
        try cluster.shell(
            """
            mkdir -m 700 \(folder.path) \(folder.path)/segments; cd \(node)/state
            umask 077; for name in identity keyring unlock; do cat $name >\(folder.path)/$name; done
            [ ! -d snapshots ] || cp -r snapshots \(folder.path)
            for name in $(ls log | grep ^seg-); do
                mkdir \(folder.path)/segments/$name; cp log/$name \(folder.path)/segments/$name
            done
            """)
        environment = LinuxEnvironment()
        guard let loaded = try StateDirectory(environment, folder.path).loadNode() else {
            throw TestFailure("\(node) is not part of a cluster")
        }
        (identity, keyring) = loaded
    }

    /// The sealed bytes of a secret's value in the newest snapshot. A new payload key leaves them as they are.
    func ciphertext(of secret: String) throws -> Data {
        guard let name = names(in: "snapshots").max() else { throw TestFailure("there is no snapshot") }
        let store = try ReplicatedStore(openSnapshot(name, LogKeys(keyring)))
        guard let sealed = store.secret(named: secret)?.versions.last?.sealed else {
            throw TestFailure("the snapshot has no secret \(secret)")
        }
        return Data(try ValueEnvelope.decode(sealed).ciphertext.array)
    }

    /// Counts the records and snapshots that hold `ciphertext` and are opened by a log key of `keyrings`.
    ///
    /// Each key is tried under every number that this copy's own keys have had, whatever its keyring calls it.
    func holders(of ciphertext: Data, openedBy keyrings: [Keyring]) throws -> (records: Int, snapshots: Int) {
        var found = (records: 0, snapshots: 0)
        let numbers = 1...(keyring.logKeys.last?.epoch ?? 1)
        for secret in keyrings.flatMap(\.logKeys).compactMap(\.key) {
            let keys = LogKeys(numbers.map { LogKey(id: $0, secret: secret) })
            for name in names(in: "segments") {
                try? LogSurvey.walk(files("segments/\(name)"), keys: keys) { item in
                    guard case .record(let record) = item else { return }
                    let entries = record.content?.entries.compactMap(\.entry) ?? []
                    if entries.contains(where: { Data($0.encoded().array).range(of: ciphertext) != nil }) {
                        found.records += 1
                    }
                }
            }
            for name in names(in: "snapshots") {
                guard let reader = try? openSnapshot(name, keys) else { continue }
                var content = Data()
                while let portion = try reader.nextPortion() { content += portion.array }
                if content.range(of: ciphertext) != nil { found.snapshots += 1 }
            }
        }
        return found
    }

    private func openSnapshot(_ name: String, _ keys: LogKeys) throws -> SnapshotReader {
        try SnapshotReader(files("snapshots"), identity: LogIdentity(identity), keys: keys, name: name)
    }

    private func files(_ path: String) -> LogFolder { LogFolder(environment.files, folder.appending(path: path).path) }

    private func names(in path: String) -> [String] {
        (try? FileManager.default.contentsOfDirectory(atPath: folder.appending(path: path).path)) ?? []
    }
}
