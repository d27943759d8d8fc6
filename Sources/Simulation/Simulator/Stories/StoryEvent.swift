import Bytes

/// Something that an owner does, or that happens to a cluster, in a story about data.
package enum StoryEvent: String, CaseIterable, Sendable {
    case sameDeploy = "same-deploy"
    case newVariable = "new-variable"
    /// Its files in volumes are those of the image before.
    case newImage = "new-image"
    /// A new image with other files in its volumes.
    case newFiles = "new-files"
    case rebuiltTag = "rebuilt-tag"
    case rollback
    case rotation
    /// To no replica, and back.
    case scaling
    /// `stack stop`, and `stack start` or the same deploy.
    case stop
    /// `stack restart`.
    case restart
    case crash
    case newLeader = "new-leader"
    /// `stack rm`, and a new deploy.
    case redeploy
    case week
    case backup

    // Deploys whose tasks can't start, or only late. The next deploy that changes something corrects them.
    case missingImage = "missing-image"
    case wrongProcessor = "wrong-processor"
    case takenPort = "taken-port"
    case failingMount = "failing-mount"
    case slowPull = "slow-pull"

    // Each of these lasts until the next event is over.
    case drain
    case lateDisk = "late-disk"
    case missingShare = "missing-share"
    case partition
    /// A node is removed, and its host joins again.
    case removal
    /// All managers lose their state, and the latest backup is restored. Every story begins with a backup.
    case restore

    case reboot
    case remadeFolder = "remade-folder"
    case reinstall
    case lostState = "lost-state"
    /// The named volumes and folders are copied to another node, and `volume move` is run.
    case move

    /// Whether no host, disk or network is involved, so that no person should be needed.
    var isOrdinary: Bool {
        switch self {
        case .sameDeploy, .newVariable, .newImage, .newFiles, .rebuiltTag, .rollback, .rotation, .scaling, .stop,
            .restart, .crash,
            .newLeader, .redeploy, .week, .backup, .missingImage, .wrongProcessor, .takenPort, .failingMount, .slowPull:
            true
        case .drain, .lateDisk, .missingShare, .partition, .removal, .restore, .reboot, .remadeFolder, .reinstall,
            .lostState, .move:
            false
        }
    }

    /// Every story of two events.
    package static var pairs: [[StoryEvent]] { allCases.flatMap { first in allCases.map { [first, $0] } } }

    /// A story of three to eight events.
    package static func story(seed: UInt64) -> [StoryEvent] {
        var random = SplitMix(seed: ~seed)
        return (0..<Int.random(in: 3...8, using: &random)).compactMap { _ in allCases.randomElement(using: &random) }
    }
}

extension CaseIterable where Self: RawRepresentable<String> {
    /// Reads names that are separated by commas; `nil`: one of them is unknown.
    package static func list(named text: String) -> [Self]? {
        let names = text.split(separator: ",")
        let cases = names.compactMap { Self(rawValue: String($0)) }
        return cases.count == names.count ? cases : nil
    }
}
