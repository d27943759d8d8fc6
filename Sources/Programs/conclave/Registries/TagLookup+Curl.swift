import Client
import CurlProgram
import DockerJSON
import Linux
import Meanings
import Model
import Registries

extension TagLookup {
    /// Asks the image's registry from this machine, and trusts it as this machine's engine does.
    ///
    /// The cluster's insecure registries count only on a node, or without a login: a laptop's network may be anybody's.
    static func resolve(
        _ image: ImageName, with login: RegistryLogin?, within limit: Duration = timeLimit, _ session: Session
    ) -> Outcome {
        let certificates = RegistryCertificates(of: image.registry, home: environmentVariable("HOME")) {
            (try? LinuxFiles().list($0)) ?? []
        }
        let trust = RegistryTrust(certificates: certificates) {
            guard session.isOnNode || login == nil else { return [] }
            return (try? session.client().localStatus().insecureRegistries) ?? []
        }
        return TagLookup(image: image, login: login, trust: trust) { (request) throws(Failure) in
            try Curl.send(request, within: limit)
        }.resolveTag()
    }

    /// Asks the image's registry from this machine, to learn what the nodes would find.
    static func resolve(_ image: ImageName, with login: RegistryLogin?, forNodesOf session: Session) -> Outcome {
        let outcome = resolve(image, with: login, session)
        guard !session.isOnNode else { return outcome }
        if login != nil, outcome.complaint.map(mayBeInsecure) == true,
            case .digest(let digest) = resolve(image, with: nil, session)
        {
            return .digest(digest)
        }
        // A laptop or a CI runner may have no route to a registry that the nodes reach, so its silence says nothing.
        guard case .away(let why) = outcome else { return outcome }
        return .unknown(why)
    }
}
