import Model

// MARK: - Changing objects

extension ReplicatedStore {
    /// Stores the object with a new revision, updates the indexes, and notifies the watchers.
    ///
    /// - Parameter spec: whether the spec's revision changes too; that of a new object always does.
    mutating func put<Object: StoredObject>(_ object: consuming Object, _ at: ApplyContext, spec: Bool = false) {
        var object = object
        let old = Object.rows(in: self).shared(object.rowKey)
        var meta = Self.meta(old?.value.meta, at, spec: spec)
        if old == nil, at.level >= FeatureLevel.networks { meta.stack = object.labelledStack }
        object.meta = meta
        var change = Change(object.watchedAs, old == nil ? .created : .updated, name: object.name, at)
        change.stack = meta.stack
        object.describe(in: &change)
        object.compare(with: old?.value, in: &change)
        changes.append(change)
        Object.replace(old?.value, with: object, at: object.rowKey, in: &self)
    }

    mutating func put(_ object: Cluster, _ at: ApplyContext, spec: Bool = false) {
        var object = object
        object.meta = Self.meta(cluster?.meta, at, spec: spec)
        changes.append(Change(.cluster, cluster == nil ? .created : .updated, name: object.spec?.name ?? "", at))
        cluster = object
    }

    /// Stores the row and updates the indexes, without a new revision or a change for the watchers.
    mutating func putSilently<Row: StoredKind>(_ row: Row) {
        let old = Row.rows(in: self).shared(row.rowKey)
        Row.replace(old?.value, with: row, at: row.rowKey, in: &self)
    }

    mutating func removeSilently<Row: StoredKind>(_ row: Row) {
        Row.replace(Row.rows(in: self)[row.rowKey], with: nil, at: row.rowKey, in: &self)
    }

    /// Stores a secret or a config; silently if there is no context.
    mutating func putVersioned(_ object: any Versioned, _ at: ApplyContext?) {
        if let secret = object as? Secret {
            if let at { put(secret, at) } else { putSilently(secret) }
        } else if let config = object as? Config {
            if let at { put(config, at) } else { putSilently(config) }
        }
    }

    /// Changes a secret or config; with `at` it gets a new revision, and watchers are notified.
    mutating func amend(_ source: Source, _ at: ApplyContext? = nil, _ edit: (inout any Versioned) -> Void) {
        guard var object = versioned(source) else { return }
        edit(&object)
        putVersioned(object, at)
    }

    /// Removes the stored object with the key of `object`, updates the indexes, and notifies the watchers.
    mutating func removeObject<Object: StoredObject>(_ object: Object, _ at: ApplyContext) {
        // The caller may have changed its copy, and the indexes hold the stored one.
        let old = Object.rows(in: self)[object.rowKey]
        Object.replace(old, with: nil, at: object.rowKey, in: &self)
        var change = Change(object.watchedAs, .removed, name: old?.name ?? "", at)
        change.stack = old?.meta?.stack ?? ""
        old?.describe(in: &change)
        changes.append(change)
    }

    private static func meta(_ old: Meta?, _ at: ApplyContext, spec: Bool) -> Meta {
        var meta = old ?? Meta()
        if old == nil { meta.created = at.time }
        meta.updated = at.time
        meta.revision = at.index
        if spec || old == nil { meta.specRevision = at.index }
        return meta
    }

}

extension Change {
    fileprivate init(_ object: Object, _ action: Action, name: String, _ at: ApplyContext) {
        self.init(index: at.index, object: object, action: action, name: name, time: at.time, actor: at.actor)
    }
}
