import DriverContract
import Text

/// What tells one kind of store from another in messages.
struct StoreKind: Sendable {
    let name: String
    /// The meaning of an answer that gives no value; `nil`: its status says it all.
    let explain: @Sendable (StoreAnswer) -> Failure?
}

/// An answer of a store, and what it means for a person. A body may hold a value or repeat a token, so none is quoted here.
struct StoreAnswer {
    let store: StoreKind
    /// What was asked for.
    let subject: String
    let status: Int
    let bytes: [UInt8]
    /// `nil`: the body is not JSON.
    let body: JSON?
    /// From `Retry-After`.
    var restSeconds: Int64?

    private var isSuccess: Bool { [200, 201, 204].contains(status) }

    /// The body of a success, which must be JSON if there is one.
    @discardableResult
    func accepted() throws(Failure) -> JSON {
        if status == 204 { return .null }
        guard isSuccess, let body else { throw failure }
        return body
    }

    func acceptedBytes() throws(Failure) -> [UInt8] {
        guard isSuccess else { throw failure }
        return bytes
    }

    var rateLimit: Failure {
        Failure(
            "\(store.name) limits the rate of requests",
            why: restSeconds.map { "it asks for a pause of \($0) s" } ?? "",
            try: "wait; if it happens often, ask less often with --rotate-every", exit: .notYet)
    }

    private var failure: Failure {
        guard !(300..<400).contains(status) else {
            return Failure(
                "\(store.name) redirects the request for \(subject)",
                try: "give the address that it redirects to, such as that of the active server or its balancer")
        }
        guard status != 429 else { return rateLimit }
        if let own = store.explain(self) { return own }
        let why = "status \(status)"
        return switch status {
        case 401:
            Failure("\(store.name) refused the login", why: why, try: "put a new one into the seed", exit: .seedRefused)
        case 403: Failure("\(store.name) denies access to \(subject)", why: why, try: "check the login's rights")
        case 404: Failure("\(store.name) has nothing at \(subject)", why: why, try: "check the address and the path")
        case 500...: Failure("\(store.name) has an outage", why: why, try: "wait until it is back")
        case _ where isSuccess: Failure("the answer for \(subject) is not JSON", try: "check the address and the path")
        default: Failure("\(store.name) refused \(subject)", why: why, try: "check the driver's options")
        }
    }
}
