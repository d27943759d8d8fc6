import Bytes
import Glibc
import HostAccess
import Text

/// The manifests that Podman keeps for one image.
///
/// Podman lists the digests of an index and of this platform's manifest side by side, and its API does not say which is
/// which: `Digest` is the first in 4.3 and the second in 5.8. Its store has each in a file that is named by the digest.
struct PodmanManifests: Sendable {
    let folder: String

    /// The digest of the index that was pulled last, or without any index that of the last manifest. `nil`: one of the
    /// files can't be read.
    func portableDigest(among digests: [String]) -> String? {
        var found: [(rank: [Int], digest: String)] = []
        for digest in digests {
            let path = "\(folder)/=\(Base64.text(Bytes(utf8: "manifest-\(digest)")))"
            var facts = stat()
            guard unsafe stat(path, &facts) == 0, let bytes = SmallFile.bytes(path),
                let manifest = try? JSON.read(bytes)
            else { return nil }
            let kind = manifest["manifests"]?.array?.isEmpty == false ? 1 : 0
            found.append(([kind, facts.st_mtim.tv_sec, facts.st_mtim.tv_nsec], digest))
        }
        return found.max { $0.rank.lexicographicallyPrecedes($1.rank) }?.digest
    }
}
