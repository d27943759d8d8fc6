import DockerJSON
import DriverContract
import Glibc
import Model
import Registries

/// Asks a registry whether a node could still pull an image.
enum ImageLookup {
    static func checkImage() throws(Failure) {
        let image = ImageName(DriverRun.variable(ImageContract.image))
        guard image.isValid else { throw Failure("only the leader checks an image", try: "conclave status") }
        let login = RegistryLogin(header: String(decoding: try Files.readBytes(from: STDIN_FILENO), as: UTF8.self))
        let curl = try ClientProgram(.curl)
        let lookup = TagLookup(image: image, login: login) { (options) throws(Model.Failure) in
            let limited = options + [("max-time", "\(ClientProgram.connectSeconds)")]
            guard
                let result = try? curl.runClient(
                    Array(TagLookup.curl.dropFirst()), input: TagLookup.configuration(limited)),
                result.exitCode == 0
            else { throw Model.Failure(.unavailable, "the registry does not answer") }
            return RegistryResponse(parsing: result.output)
        }
        switch lookup.resolveTag() {
        case .digest: return
        case .refused(.login), .unknown("\(RegistryRefusal.login)"):
            throw Failure("the login is refused", exit: .refused)
        case .unknown(TagLookup.missingTag): throw Failure("the registry lacks the image", exit: .gone)
        case .refused(.rateLimit), .unknown, .away: throw Failure("the registry gives no verdict", exit: .away)
        }
    }
}
