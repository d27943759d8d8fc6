import DockerJSON
import DriverContract
import Glibc
import HTTP
import Model
import Registries

/// Asks a registry whether a node could still pull an image.
enum ImageLookup {
    static func checkImage() throws(Failure) {
        let image = ImageName(DriverRun.variable(ImageContract.image))
        guard image.isValid else { throw Failure("only the leader checks an image", try: "conclave status") }
        let login = RegistryLogin(header: String(decoding: try Files.readBytes(from: STDIN_FILENO), as: UTF8.self))
        let lookup = TagLookup(image: image, login: login, trust: trust, send: send)
        switch lookup.resolveTag() {
        case .digest: return
        case .refused(.login), .needsLogin: throw Failure("the login is refused", exit: .refused)
        case .missingTag: throw Failure("the registry lacks the image", exit: .gone)
        case .refused(.rateLimit): throw Failure("the registry's rate limit is reached", exit: .away)
        case .unknown(let why), .away(let why): throw Failure(why, exit: .away)
        }
    }

    private static func send(_ request: WebRequest) throws(Model.Failure) -> WebResponse {
        var request = request
        request.mostSeconds = ClientProgram.connectSeconds
        let result: Result<WebResponse, WebClient.Fault>
        do { result = try WebClient.send(request) } catch { throw Model.Failure(.unavailable, error.what) }
        switch result {
        case .success(let response): return response
        case .failure(.tooLarge): throw Model.Failure(.unavailable, "the registry's answer is over 8 MiB")
        case .failure(.failed(let cause)): throw Model.Failure(.unavailable, cause.text)
        }
    }

    private static var trust: RegistryTrust {
        let folder = DriverRun.variable("CONCLAVE_SECRETS")
        let certificates = RegistryCertificates(in: [folder]) { (try? Files.names(in: $0)) ?? [] }
        return RegistryTrust(certificates: certificates) {
            DriverRun.variable(ImageContract.insecureRegistries).split(separator: " ").map(String.init)
        }
    }
}
