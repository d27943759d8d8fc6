import Meanings
import Model
import Text
import Wire

/// The images that a node has pulled itself, and which of them it may offer for removal.
///
/// An image that somebody has given a further name is theirs from then on.
package struct ImageLedger: Equatable {
    /// An image without a container, with the requests that remove it.
    package struct Candidate: Equatable {
        /// With the names by which a spec could find it.
        package let image: PulledImage
        /// Engines refuse to remove an image of several names by its ID, unless they are forced.
        package let removals: [EngineRequest]
        package let isExpired: Bool
    }

    /// Oldest first.
    package private(set) var rows: [PulledImage]

    private static let keptMilliseconds: UInt64 = 7 * 86_400_000
    /// Images go well before the disk becomes a problem.
    private static let short = (percent: 80.0, freeBytes: UInt64(40 << 30))
    /// The ledger is one message.
    private static let mostRows = 4096

    package init(_ rows: [PulledImage] = []) { self.rows = rows }

    package static func isShort(_ disk: DiskUsage) -> Bool {
        disk.percentOfBytes > short.percent && disk.bytes.free < short.freeBytes || disk.percentOfInodes > short.percent
    }

    /// Notes a successful pull.
    ///
    /// - Parameters:
    ///   - before: what the engine had under that name; `nil`: nothing.
    ///   - digest: the one that the pull has reported.
    package mutating func notePull(of name: ImageName, before: JSON?, after: JSON, digest: String?, at time: Timestamp)
    {
        let id = Self.id(after["Id"])
        let known = rows.first { $0.id == id }
        guard !id.isEmpty, known != nil || Self.id(before?["Id"]) != id else { return }
        let own = Self.names(of: after).filter { text in
            let other = ImageName(text)
            return name.hasRepository(of: other) && (other.digest != nil || name.digest == nil && other.tag == name.tag)
        }
        let reported = (name.digest ?? digest).map { ["\(name.repository)@\($0)"] } ?? []
        let names = Set((known?.names ?? []) + own + reported).sorted()
        rows =
            rows.filter { $0.id != id }.suffix(Self.mostRows - 1) + [
                PulledImage {
                    $0.id = id
                    $0.names = names
                    $0.used = time
                }
            ]
    }

    package mutating func forget(_ id: String) { rows.removeAll { $0.id == id } }

    /// Compares rows with the engine's lists, and returns the candidates that were used longest ago first.
    ///
    /// - Parameter listed: the rows as they were before the lists were asked for; a later pull may be missing from those.
    package mutating func review(_ listed: [PulledImage], images: JSON, containers: JSON, at time: Timestamp)
        -> [Candidate]
    {
        let present = Dictionary((images.array ?? []).map { (Self.id($0["Id"]), Self.names(of: $0)) }) { $0 + $1 }
        let inUse = Set((containers.array ?? []).map { Self.id($0["ImageID"]) })
        let before = Dictionary(listed.map { ($0.id, $0) }) { first, _ in first }
        var candidates: [Candidate] = []
        rows = rows.compactMap { row in
            guard before[row.id] == row else { return row }
            guard let names = present[row.id].map({ Set($0).sorted() }), names.allSatisfy(row.owns) else { return nil }
            var row = row
            row.used = inUse.contains(row.id) ? time : min(row.used, time)
            guard !inUse.contains(row.id) else { return row }
            var image = row
            image.names = Set(names + row.names.filter { $0.contains("@") }).sorted()
            let tags = names.filter { !$0.contains("@") }
            let repositories = Set(names.map { ImageName($0).repository })
            let others = repositories.count > 1 ? tags + names.filter { $0.contains("@") } : Array(tags.dropFirst())
            candidates.append(
                Candidate(
                    image: image, removals: (others + [row.id]).map(EngineRequest.removeImage),
                    isExpired: row.used.adding(milliseconds: Self.keptMilliseconds) <= time))
            return row
        }
        return candidates.sorted { ($0.image.used, $0.image.id) < ($1.image.used, $1.image.id) }
    }

    /// Podman writes some IDs without their algorithm.
    private static func id(_ field: JSON?) -> String { String((field?.string ?? "").split(separator: ":").last ?? "") }

    private static func names(of image: JSON) -> [String] {
        ["RepoTags", "RepoDigests"].flatMap { image[$0]?.array ?? [] }.compactMap(\.string).filter {
            !$0.hasPrefix("<none>") && !$0.hasPrefix("moby-dangling@")
        }
    }
}

extension PulledImage {
    /// Whether the node's own pulls explain one of the engine's names for the image.
    fileprivate func owns(_ name: String) -> Bool {
        let other = ImageName(name)
        return other.digest == nil ? names.contains(name) : names.contains { ImageName($0).hasRepository(of: other) }
    }
}
