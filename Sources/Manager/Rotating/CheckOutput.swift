import Bytes
import DriverContract
import Masking
import Model
import Queries
import Store
import Text

/// Turns the exit code and the files of a driver's or a hook's `check` into a result that the store can keep.
///
/// A check finds out whether a credential still works, for example whether a database still accepts a password. It may
/// also list the credentials that exist at the server. Those that the cluster does not know are reported as
/// *strangers*. `Manual/Users/Secrets/WriteSource.md` has the contract.
package struct CheckOutput {
    /// The files to collect from the run's folder; the first is standard output.
    package static let paths = ["value", "handles", "warning", "refresh", "renew", "rest", "others", "open"].map {
        "output/\($0)"
    }
    private static let maxStrangers = 20
    private static let maxListedKeys = 32

    package private(set) var check = CredentialCheck()
    /// Tells `DriverAndHookPacer` when the next check may follow.
    package private(set) var ending = DriverAndHookPacer.Ending.succeeded

    /// - Parameters:
    ///   - secret: as it was at the run's start.
    ///   - restSeconds: the pause that the server has asked for.
    ///   - stores: at the run's start and at its end. A credential may have been made or retired in between.
    ///   - values: hidden in what the program says.
    package init(
        of secret: Secret, failure: Fault?, _ code: DriverExit?, _ files: DriverOutput.Files,
        restSeconds: UInt64 = 0, hiding values: [SecretBox], stores: [ReplicatedStore]
    ) {
        check.version = secret.completed
        check.fault = failure
        switch code {
        case _ where failure == nil: break
        case .refused:
            check.outcome = .refused
            ending = .failed
        case .gone:
            check.outcome = .gone
            ending = .failed
        case .seedRefused:
            check.outcome = .seedRefused
            ending = .refused
        case .away:
            check.outcome = .away
            ending = .failed
        case .notYet, nil:
            check.outcome = .failed
            ending = .failed
        }
        check.renews = files["output/renew"] != nil
        check.asksNoPassword = files["output/open"] != nil
        check.warning = DriverOutput.remark(in: files, hiding: values).shown.revealed
        let refreshSeconds = (try? DriverOutput.line("refresh", files)).flatMap { UInt32($0) } ?? 0
        if failure == nil, refreshSeconds > 0 || restSeconds > 0 {
            ending = .rests(.seconds(max(UInt64(refreshSeconds), restSeconds)))
        } else if ending == .failed, restSeconds > 0 {
            ending = .limited(.seconds(restSeconds))
        }
        var others = Self.lines(of: files["output/others"])
        for store in stores where !others.isEmpty { others.subtract(store.rotationQueries.knownHandles) }
        var listed = Self.lines(of: files["output/handles"])
        guard !secret.traits.isPublished else {
            check.listedKeys = listed.sorted().prefix(Self.maxListedKeys).map {
                $0.printable.prefix(bytes: StoreLimits.nameBytes)
            }
            return
        }
        // An empty list leaves no file.
        if !listed.isEmpty || code == .gone { check.lostVersions = Self.oldLogins(of: secret, missingFrom: listed) }
        listed.subtract(secret.versions.filter(\.isUnretired).compactMap(\.obtained?.handle))
        for store in stores where !listed.isEmpty { listed.subtract(store.rotationQueries.knownHandles) }
        // A user name that serves as a handle is not secret, and must stay visible: unknown logins have the same
        // prefix.
        let handles = secret.versions.compactMap(\.obtained?.handle)
        let hidden = values.filter { value in
            !handles.contains { handle in unsafe value.borrow { unsafe $0.elementsEqual(handle.utf8) } }
        }
        check.strangers = Self.shown(listed, hiding: hidden)
        check.otherLogins = Self.shown(others, hiding: hidden)
    }

    /// A driver lists only the logins that its present settings would make. Redis's driver restores old passwords by itself.
    private static func oldLogins(of secret: Secret, missingFrom listed: Set<String>) -> [UInt64] {
        guard let driver = secret[version: secret.completed]?.obtained?.driver, !secret.driverTraits.keepsUserName
        else { return [] }
        return secret.oldCredentials.filter {
            $0.isValidLogin && $0.obtained?.driver == driver && !listed.contains($0.obtained?.handle ?? "")
        }.map(\.number)
    }

    private static func lines(of file: SecretBox?) -> Set<String> {
        let text = unsafe file?.borrow { unsafe String(decoding: $0, as: UTF8.self) } ?? ""
        return Set(text.split(separator: "\n").map(String.init))
    }

    private static func shown(_ names: Set<String>, hiding values: [SecretBox]) -> [String] {
        names.sorted().prefix(maxStrangers).map { name in
            MaskedOutput(line: Bytes(utf8: name.prefix(bytes: StoreLimits.nameBytes)), hiding: values).shown.revealed
        }
    }
}
