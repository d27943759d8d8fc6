import Linux
import Model
import Platform
import Registries
import Text

/// The programs `docker-credential-NAME`, in which Docker's client keeps logins.
enum CredentialHelper {
    /// A helper may ask for a passphrase.
    private static let timeLimit = Duration.seconds(120)

    /// `nil`: the helper has no login for `server`.
    static func login(from name: String, for server: String) throws(Failure) -> RegistryLogin? {
        let program = "docker-credential-\(name)"
        func failure(_ why: String) -> Failure {
            Failure(
                .unspecified, "\(program.printable) did not give the login to \(server.printable)", why: why,
                try: "install or unlock the helper, then docker login \(server.printable)")
        }
        guard !name.contains(where: { $0 == "/" || $0 == "=" }) else { throw failure("that is not a program's name") }
        let helper = try ChildProgram.run([program, "get"], input: server, limit: timeLimit)
        if let complaint = helper.complaint {
            if helper.output.contains("credentials not found") { return nil }
            // Helpers print their errors on standard output. Text that may be a login is not quoted.
            let firstLine = helper.output.contains("{") ? "" : String(helper.output.prefix { !$0.isNewline })
            throw failure(
                helper.status == .exited(127)
                    ? "it is not in PATH" : firstLine.isEmpty ? complaint : firstLine.printable)
        }
        guard let answer = try? JSON.read(Array(helper.output.utf8)), let secret = answer["Secret"]?.string else {
            throw failure("its answer is not a login")
        }
        let user = answer["Username"]?.string ?? ""
        return secret.isEmpty
            ? nil : RegistryLogin(server: server, user: user == "<token>" ? nil : user, secret: secret)
    }
}
