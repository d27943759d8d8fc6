import DockerJSON
import HTTP
import Meanings
import Model
import Registries
import Text
import Wire

extension APICall {
    /// Clients pin a service's image to this digest. It names the index, so no platform is left out.
    func resolveImage() throws -> Answer {
        let image = ImageName(request.parts.dropFirst().dropLast().joined(separator: "/"))
        guard image.isValid else { throw APIError(400, "invalid reference format") }
        let (outcome, headers) = try lookUp(image)
        switch outcome {
        case .digest(let digest):
            let descriptor: JSON = [
                "mediaType": .string(headers["content-type"] ?? ""), "digest": .string(digest),
                "size": JSON(Int(headers["content-length"] ?? "") ?? 0),
            ]
            return .json(200, ["Descriptor": descriptor, "Platforms": []])
        case .refused(let refusal): throw APIError(403, "\(refusal)")
        case .missingTag, .needsLogin, .unknown, .away: throw APIError(500, outcome.complaint ?? "")
        }
    }

    /// Docker's clients send a bare tag when they can't resolve it, which must not cost the service its digest.
    ///
    /// - Returns: a warning if the service keeps its digest.
    func keepDigestIfUnresolved(of held: Service, in spec: inout ServiceSpec) throws -> [String] {
        guard spec.task?.isOfSameImage(as: held.spec?.task) == false, var container = spec.task?.container,
            let pinned = PinnedTag(of: held, namedBy: container.image)
        else { return [] }
        let outcome = try lookUp(pinned.tag).outcome
        let warning = pinned.lookUpOrKeep(in: &container, after: outcome)
        spec.task?.container = container
        return warning.map { [$0] } ?? []
    }

    /// Asks the image's registry with the login that came with the request.
    private func lookUp(_ image: ImageName) throws -> (outcome: TagLookup.Outcome, headers: [String: String]) {
        var question: (any Error)?
        var headers: [String: String] = [:]
        let trust = RegistryTrust(certificates: findCertificates(image.registry)) { [self] in
            do {
                return try isOnNode ? clusterStatus(isLocal: true).insecureRegistries : []
            } catch {
                if error is Question { question = question ?? error }
                return []
            }
        }
        let lookup = TagLookup(image: image, login: RegistryLogin(header: request.registryAuth), trust: trust) {
            [self] (wanted) throws(Failure) in
            do {
                if case .registry(let response) = try finding(for: .registry(wanted)) {
                    headers = response.headers
                    return response
                }
            } catch let failure as Failure {
                throw failure
            } catch {
                question = question ?? error
            }
            throw Failure.unexpected
        }
        let outcome = lookup.resolveTag()
        if let question { throw question }
        return (outcome, headers)
    }

    /// Stores the login that came with the request as a secret, and refers to it in the spec.
    ///
    /// - Returns: a warning if the login is not known to work.
    func attachLogin(to spec: inout ServiceSpec) throws -> [String] {
        guard let login = RegistryLogin(header: request.registryAuth), var task = spec.task,
            var container = task.container
        else { return [] }
        let registry = ImageName(container.image).registry
        let stack = try spec.labels[StackLabel.namespace] ?? spec.stackOfLogin(for: clusterStatus().limitingPermits)
        // Projects of one registry often have a token each. Another name for a service's login would restart its tasks.
        let repository = ImageName(container.image).repository
        let name = container.registry?.secretName ?? RegistrySecret.secretName(repository, stack: stack)
        var secret = RegistrySecret.spec(registry, name)
        secret.labels[StackLabel.namespace] = stack
        let held = try tolerating(.notFound) { try find(name, in: secrets).secret }
        container.registry = RegistrySecret.reference(name)
        task.container = container
        spec.task = task
        // A driver keeps its login fresh, and Docker's clients send their own with every update.
        guard held?.isObtained != true else { return [] }
        let verdict = try LoginVerdict(trying: [ImageName(container.image)].filter(\.isValid)) {
            try lookUp($0).outcome
        }
        var fate = verdict.fate(hasStored: held != nil)
        if fate != .dropped {
            let operation = try RegistrySecret.storing(
                login.engineHeader, as: secret, held: held, isUntried: fate == .waiting)
            do {
                if try askDaemon(operation).unchanged { fate = .unchanged }
            } catch let failure as Failure where failure.code == .conflict && waited == .zero {
                // Another client may store the same registry's login at this moment.
                throw Question.later
            }
        }
        return [verdict.warning(about: name, fate)].compactMap(\.self)
    }
}
