import DockerJSON
import Linux
import Model
import Registries

extension TagLookup {
    /// Asks the image's registry from this machine.
    static func resolve(_ image: ImageName, with login: RegistryLogin?, within limit: Duration = timeLimit) -> Outcome {
        TagLookup(image: image, login: login) { (options) throws(Failure) in
            let answer = try ChildProgram.run(curl, input: configuration(options), limit: limit)
            if let complaint = answer.complaint {
                throw Failure(.unavailable, String(complaint.prefix { !$0.isNewline }))
            }
            return RegistryResponse(parsing: answer.output)
        }.resolveTag()
    }

    /// Asks the image's registry from this machine, to learn what the nodes would find.
    static func resolve(_ image: ImageName, with login: RegistryLogin?, forNodesOf session: Session) -> Outcome {
        let outcome = resolve(image, with: login)
        // A laptop or a CI runner may have no route to a registry that the nodes reach, so its silence says nothing.
        guard case .away(let why) = outcome, !session.isOnNode else { return outcome }
        return .unknown(why)
    }
}
