import Bytes
import Meanings
import Model
import Wire

/// The labels that say whose a kept volume is, so that it is found again without the node's state directory.
///
/// An engine can't change a volume's labels. So a volume that became kept later gets a *record*: an empty volume with
/// those labels, which also names it.
package struct VolumeLabels {
    private static let prefix = KeptVolume.labelPrefix
    /// On a record: the volume that it stands for.
    static let subject = prefix + "for"

    /// Tells the daemons that share an engine apart.
    let stateDirectory: String

    /// A name for a task's volume, such as `blog_app.1-3f2a9c1d0b77`.
    ///
    /// - Parameter seed: differs for each volume.
    static func name(of task: String, seed: String) -> String {
        var hash = RollingHash(0)
        hash.fold(Bytes(utf8: seed))
        return "\(task)-\(String(hash.value | 1 << 63, radix: 16).suffix(KeptVolume.suffixDigits))"
    }

    func labels(of row: KeptVolume) -> StringMap {
        let values: KeyValuePairs<String, String?> = [
            "node": stateDirectory, "service": "\(row.serviceID)", "task": row.task, "target": row.target,
            "parent": row.parent, "child": row.child, "image": row.image, "since": "\(row.since.rawValue)",
            "files": row.imageFiles.map { "\($0.shape)-\($0.content)" },
        ]
        var labels = StringMap()
        for (key, value) in values { labels[Self.prefix + key] = value }
        return labels
    }

    /// The row of the volume `name`, or of the one that it is a record for; `nil`: it is not one of this daemon's.
    package func row(ofVolume name: String, _ labels: StringMap) -> KeptVolume? {
        func text(_ key: String) -> String { labels[Self.prefix + key] ?? "" }
        guard text("node") == stateDirectory, let service = ServiceID(text("service")),
            name.hasPrefix(text("task") + "-"), let since = UInt64(text("since")), since > 0
        else { return nil }
        var row = KeptVolume()
        row.name = labels[Self.subject] ?? name
        row.kind = .kept
        row.serviceID = service
        row.task = text("task")
        row.target = text("target")
        row.parent = text("parent")
        row.child = text("child")
        row.image = text("image")
        row.since = Timestamp(rawValue: since)
        row.until = row.since
        // In doubt it is written, until it has been examined.
        row.isWritten = true
        let numbers = text("files").split(separator: "-").compactMap { UInt64($0) }
        guard numbers.count == 2 else { return row }
        var files = FileDigest()
        files.shape = numbers[0]
        files.content = numbers[1]
        row.imageFiles = files
        return row
    }

    package init(stateDirectory: String) { self.stateDirectory = stateDirectory }
}
