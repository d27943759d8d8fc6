import DriverContract
import Text

extension StoreKind {
    static let vault = StoreKind(name: "Vault", explain: { answer in answer.vaultFailure })
}

/// Of the body of Vault's answer, only `errors` and `warnings` are ever quoted.
extension StoreAnswer {
    var errors: String { sentences("errors") }
    var warnings: String { sentences("warnings") }

    private func sentences(_ key: String) -> String {
        let text = (body?[key]?.array ?? []).compactMap(\.string).joined(separator: "; ")
        return text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }

    fileprivate var vaultFailure: Failure {
        switch status {
        case _ where body == nil:
            Failure(
                "the answer is not Vault's", why: "status \(status), without JSON",
                try: "check address, and http or https")
        case 503 where errors.contains("sealed"):
            Failure("Vault is sealed", try: "vault operator unseal", exit: .away)
        case 403 where errors.contains("invalid token"):
            Failure(
                "Vault refused the token", why: "it is wrong, revoked or expired", try: "put a new one into the seed",
                exit: .seedRefused
            ).ofOwnLogin
        case 403:
            Failure(
                "Vault denies access to \(subject)",
                why: "no policy of the login allows it; the path may also not exist",
                try: "check the policy, and the path: for KV it is MOUNT/data/NAME")
        case 404: absence
        default: Failure("Vault refused \(subject)", why: "status \(status): \(errors)")
        }
    }

    /// The four kinds of 404.
    private var absence: Failure {
        if body?["data"]?["metadata"] != nil {
            Failure("this version of \(subject) is deleted in Vault", try: "write a new one, or vault kv undelete")
        } else if errors.contains("no handler for route") {
            Failure("Vault has no secrets engine at \(subject)", try: "vault secrets list; check namespace too")
        } else if !warnings.isEmpty {
            Failure("\(subject) lacks data/ after its mount", try: "--driver-opt path=MOUNT/data/NAME")
        } else {
            Failure("Vault has nothing at \(subject)", why: errors, try: "check the path")
        }
    }
}

extension JSON {
    /// A member that is a positive number. Vault writes 0 for "no limit".
    func limitField(_ name: String) -> Int64? { self[name]?.integer.flatMap { $0 > 0 ? $0 : nil } }
}
