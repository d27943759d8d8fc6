import Model
import Wire

// A value that a user has given exists somewhere else too, and a driver can make its value again. But a data key, a
// generated value, and one that was taken out of a stack's files may exist only in the cluster. These are *sole values*:
// losing them can't be undone, so they call for a backup.

extension Secret {
    /// When the newest version was stored, if it is a sole value.
    var soleValueTime: Timestamp? {
        guard let last = versions.indices.last else { return nil }
        let note = versions[last].note
        let isOnlyHere = !versions[last].recipe.isEmpty || note == Self.plainTextNote || note == Self.unseenPasswordNote
        guard isOnlyHere || spec?.labels.pairs.isEmpty == false && traits.keepsValue, !isObtained else { return nil }
        return versions[last].created
    }
}

extension ReplicatedStore {
    /// The secrets whose sole values were stored after `time`, the oldest first.
    package func soleValues(after time: Timestamp, atMost count: Int) -> [Secret] {
        var found: [Secret] = []
        indexes.secrets.withSoleValue.scan(from: CompositeKey(time, .none)) { key, _ in
            if key.first > time, let secret = secrets[key.second] { found.append(secret) }
            return found.count < count
        }
        return found
    }

    package func hasSoleValue(after time: Timestamp) -> Bool {
        let next = Timestamp(rawValue: min(time.rawValue, .max - 1) + 1)
        return indexes.secrets.withSoleValue.first(from: CompositeKey(next, .none)) != nil
    }
}
