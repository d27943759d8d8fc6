import Bytes
import ManagerState
import Masking
import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

/// The values that a user must not find in the logs that one stream carries.
struct HiddenValues {
    /// The secrets that any task of the stream has had, or may be sent by a driver.
    private var secrets: Set<SecretID> = []
    /// The store for which `values` was made; `nil`: it must be checked again.
    private var index: Index?
    private var envelopes: [Bytes] = []
    private(set) var values = SearchedValues([])

    mutating func addSecrets(of task: StoredTask, in store: ReplicatedStore) {
        secrets.formUnion(store.secretsWithinReach(of: task))
        index = nil
    }

    mutating func forgetRights() { index = nil }

    /// Follows rotations, and changes of the user's rights.
    mutating func refresh(for right: StreamRight, _ view: some ManagerView) throws(Failure) {
        let store = view.store
        guard index != store.index else { return }
        let rights = try Rights.of(right.actor, in: store, at: view.wallClock)
        // Whoever deploys a stack can make its tasks print anything that they have.
        let isMasked = rights?.has(.deploy, on: right.stack) == false
        let hidden = isMasked ? secrets.sorted().compactMap(store.secret).filter { rights?.reads($0) == false } : []
        let current = hidden.flatMap { $0.versions.map(\.sealed) }
        if current != envelopes { values = try Self.openValues(of: hidden, view) }
        envelopes = current
        index = store.index
    }

    private static func openValues(of secrets: [Secret], _ view: some ManagerView) throws(Failure) -> SearchedValues {
        var values: [SearchedValues.Value] = []
        for secret in secrets {
            let isConfidential = view.store.isConfidential(secret)
            for version in secret.versions {
                guard let content = view.openValue(version.sealed, of: secret.id) else {
                    throw Failure(
                        .unavailable, "the logs can't be masked now", why: "the leader can't open one of the values",
                        try: "again in a moment")
                }
                values.append(SearchedValues.Value(content, isConfidential: isConfidential))
            }
        }
        return SearchedValues(values)
    }
}

// MARK: - Masking, at the leader

extension Relays {
    /// Passes a task's chunk on to its reader, without the values that the reader may not read.
    mutating func relayChunk(
        _ message: FramedMessage, from leg: StreamAddress, to asker: StreamAddress, _ view: some ManagerView
    ) {
        do throws(Failure) {
            if let right = rights[asker] { try readers[asker]?.hidden.refresh(for: right, view) }
        } catch {
            return refuseAsker(asker, .logs, error)
        }
        guard let task = readers[asker]?.legs[leg], let values = readers[asker]?.hidden.values else { return }
        guard !values.isEmpty else {
            releaseChunks(of: task, to: asker)
            return passMessage(message, from: leg, to: asker)
        }
        guard let chunk = try? LogsChunk.decode(message.body) else { return rejectOutput(message, from: leg, view) }
        let released = readers[asker]?.masks[task, default: LogMask()].takeChunk(chunk, in: message, hiding: values)
        sendChunks(released ?? [], to: asker)
        oweCredit(for: message, to: leg, receiver: asker)
    }

    /// Sends all that is held back of a task's output.
    mutating func releaseChunks(of task: TaskID, to asker: StreamAddress) {
        sendChunks(readers[asker]?.masks[task]?.releaseAll() ?? [], to: asker)
    }

    /// Sends a follower the last lines of the tasks that have fallen silent. One that waits for credit has more to say.
    mutating func pollMasks(of asker: StreamAddress) {
        guard readers[asker]?.masks.isEmpty == false else { return }
        for (leg, task) in (readers[asker]?.legs ?? [:]).sorted(by: { $0.key < $1.key }) where owed[leg] == nil {
            sendChunks(readers[asker]?.masks[task]?.poll() ?? [], to: asker)
        }
    }

    private mutating func sendChunks(_ messages: [FramedMessage], to asker: StreamAddress) {
        for var message in messages {
            message.stream = asker.stream
            effects.append(.send(message, to: asker.channel))
        }
    }
}
