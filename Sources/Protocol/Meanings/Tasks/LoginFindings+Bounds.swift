import Model
import Wire

extension LoginFindings {
    /// One file is enough to keep a login, and a node searches again when a file loses it.
    package static let mostFiles = 16
    /// Files with longer paths are not searched.
    package static let pathBytes = 256
    /// The most logins in a search, and the most remembered files.
    package static let mostLogins = 256
    package static let mostRemembered = 32

    /// The answer within the limits that an honest node keeps.
    var bounded: LoginFindings {
        var cut = LoginFindings()
        cut.round = round
        cut.isFinal = isFinal
        cut.searched = searched.prefix(Self.mostLogins).map { SourceVersion(.secret($0.secretID), $0.version) }
        cut.reread = Array(reread.filter { $0.utf8.count <= Self.pathBytes }.prefix(Self.mostRemembered))
        let named = found.filter { !$0.path.isEmpty && $0.path.utf8.count <= Self.pathBytes }
        cut.found = named.prefix(Self.mostFiles + Self.mostRemembered).map {
            FoundLogin(SourceVersion(.secret($0.secretID), $0.version), in: $0.path)
        }
        return cut
    }
}

extension FoundLogin {
    package init(_ login: SourceVersion, in path: String) {
        self.init()
        secretID = login.secretID
        version = login.version
        self.path = path
    }
}
