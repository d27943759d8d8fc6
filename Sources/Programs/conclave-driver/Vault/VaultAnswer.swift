import DriverContract
import Text

/// An answer of Vault, and what it means for a person. Of a body, only `errors` and `warnings` are ever quoted.
struct VaultAnswer {
    var path: String
    var status: Int
    /// `nil`: the body is not JSON.
    var body: JSON?

    var errors: String { sentences("errors") }
    var warnings: String { sentences("warnings") }

    private func sentences(_ key: String) -> String {
        let text = (body?[key]?.array ?? []).compactMap(\.string).joined(separator: "; ")
        return text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }

    /// The body of a success.
    @discardableResult
    func accepted() throws(Failure) -> JSON {
        if status == 204 { return .null }
        guard status == 200, let body else { throw failure }
        return body
    }

    private var failure: Failure {
        switch status {
        case 300..<400:
            Failure(
                "Vault redirects the request for \(path)",
                try: "give the address of the active server, or of its balancer")
        case _ where body == nil:
            Failure(
                "the answer is not Vault's", why: "status \(status), without JSON",
                try: "check address, and http or https")
        case 503 where errors.contains("sealed"):
            Failure("Vault is sealed", try: "vault operator unseal", exit: .away)
        case 403 where errors.contains("invalid token"):
            Failure(
                "Vault refused the token", why: "it is wrong, revoked or expired", try: "put a new one into the seed"
            ).ofOwnLogin
        case 403:
            Failure(
                "Vault denies access to \(path)", why: "no policy of the login allows it; the path may also not exist",
                try: "check the policy, and the path: for KV it is MOUNT/data/NAME")
        case 404: absence
        default: Failure("Vault refused \(path)", why: "status \(status): \(errors)")
        }
    }

    /// The four kinds of 404.
    private var absence: Failure {
        if body?["data"]?["metadata"] != nil {
            Failure("this version of \(path) is deleted in Vault", try: "write a new one, or vault kv undelete")
        } else if errors.contains("no handler for route") {
            Failure("Vault has no secrets engine at \(path)", try: "vault secrets list; check namespace too")
        } else if !warnings.isEmpty {
            Failure("\(path) lacks data/ after its mount", try: "--driver-opt path=MOUNT/data/NAME")
        } else {
            Failure("Vault has nothing at \(path)", why: errors, try: "check the path")
        }
    }
}

extension JSON {
    /// A member that must be a non-empty string.
    func textField(_ name: String) throws(Failure) -> String {
        guard let value = self[name] else {
            throw Failure(
                "Vault's answer has no field \(name)", why: "it has: " + (object?.keys ?? []).joined(separator: ", "))
        }
        guard let text = value.string else {
            throw Failure("the field \(name) is not a string", try: "store it as one")
        }
        guard !text.isEmpty else { throw Failure("the field \(name) is empty") }
        return text
    }

    /// A member that is a positive number. Vault writes 0 for "no limit".
    func limitField(_ name: String) -> Int64? { self[name]?.integer.flatMap { $0 > 0 ? $0 : nil } }
}
