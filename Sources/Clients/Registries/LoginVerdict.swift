import DockerJSON
import Meanings
import Model
import Text

/// What a registry has said about a new login, and so what becomes of the one that services share.
package enum LoginVerdict: Equatable {
    /// It has resolved an image.
    case works
    case refused(image: String)
    /// No answer says anything about it. The nodes may have a route that the caller lacks.
    case untried(why: String)

    package enum Fate {
        /// It becomes the stored login.
        case stored
        /// It waits beside the stored login until a node has tried it.
        case waiting
        case dropped
        /// The cluster has found that it is the stored login.
        case unchanged
    }

    /// - Parameter images: those that the login is for, and those that run with the stored one.
    package init<Thrown: Error>(
        trying images: [ImageName], lookUp: (ImageName) throws(Thrown) -> TagLookup.Outcome
    ) throws(Thrown) {
        var verdict = LoginVerdict.untried(why: "no image of that registry is named")
        for image in images {
            let outcome = try lookUp(image)
            guard let complaint = outcome.complaint else {
                self = .works
                return
            }
            if outcome == .refused(.login) {
                verdict = .refused(image: image.reference)
                continue
            }
            // Some registries hide a repository from a login that may not see it, so a missing tag proves nothing.
            let isMissing = outcome == .missingTag
            if case .untried = verdict {
                verdict = .untried(why: isMissing ? "the registry has no \(image.reference)" : complaint)
            }
            if !isMissing { break }
        }
        self = verdict
    }

    package func fate(hasStored: Bool) -> Fate {
        guard hasStored else { return .stored }
        switch self {
        case .works: return .stored
        case .refused: return .dropped
        case .untried: return .waiting
        }
    }

    /// - Parameter secret: the name of the stored login.
    package func warning(about secret: String, _ fate: Fate) -> String? {
        switch self {
        case .works:
            return nil
        case .refused(let image):
            let result = fate == .dropped ? ", so the stored login stays" : "; it is stored, since there is no other"
            return "the registry refuses the new login for \(image)\(result)"
        case .untried(let why):
            let result =
                switch fate {
                case .waiting:
                    "it replaces the one in secret \(secret) only once it has pulled an image, or that one is refused"
                case .unchanged: "secret \(secret) has it already"
                case .stored, .dropped: "it is stored untried in secret \(secret)"
                }
            return "the registry login could not be tried (\(why.printable)); \(result)"
        }
    }
}
