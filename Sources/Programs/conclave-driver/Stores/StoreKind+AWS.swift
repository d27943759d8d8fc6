import DriverContract
import StoreAPIs
import Text

extension StoreKind {
    /// AWS names most failures in the body, with status 400. Its sentences are not quoted: they may repeat the session token.
    ///
    /// - Parameters:
    ///   - assumesRole: whether the key was issued for this run, so that no seed can be at fault.
    ///   - signingFault: the likely cause of a refused signature, if libcurl is known to sign wrongly.
    static func aws(_ service: AWSService, assumesRole: Bool, signingFault: Failure?) -> StoreKind {
        StoreKind(
            name: "AWS",
            explain: { answer in StoreKind.meaning(of: answer, from: service, assumesRole: assumesRole, signingFault) })
    }

    private static func meaning(
        of answer: StoreAnswer, from service: AWSService, assumesRole: Bool, _ signingFault: Failure?
    ) -> Failure? {
        // The name may follow a namespace and #, and precede a colon and a URL.
        let type = answer.body?["__type"]?.string?.split(separator: "#").last ?? ""
        let name = String(type.prefix { $0.isASCII && $0.isLetter }.prefix(60))
        let subject = answer.subject
        func failure(_ what: String, try advice: String) -> Failure { Failure(what, why: name, try: advice) }
        func refusal(_ what: String, try advice: String) -> Failure {
            guard assumesRole else { return Failure(what, why: name, try: advice, exit: .seedRefused) }
            return failure(
                "AWS refused the role's temporary key",
                try: "check region, address and sts-address, and the managers' clocks")
        }
        switch name.replacing("Exception", with: "") {
        case "": return nil
        case "Throttling", "TooManyRequests": return answer.rateLimit
        case "UnrecognizedClient", "InvalidClientTokenId", "MissingAuthenticationToken":
            return refusal("AWS does not know the access key", try: "check access-key-id, session-token and region")
        case "ExpiredToken":
            return refusal("the session token has expired", try: "put a new key and token into the seeds")
        case "InvalidSignature", "IncompleteSignature", "SignatureDoesNotMatch", "RequestExpired":
            return signingFault
                ?? refusal("AWS refused the signature", try: "check secret-access-key, and the managers' clocks")
        case "AccessDenied", "NotAuthorized", "OptInRequired":
            return failure(
                "AWS denies access to \(subject)",
                try:
                    "allow \(service.rawValue):\(service.operation) in the \(assumesRole ? "role" : "key")'s policy, and kms:Decrypt for a key of your own"
            )
        case "ResourceNotFound", "ParameterNotFound", "ParameterVersionNotFound":
            return failure("AWS has no value of \(subject)", try: "check name, service and region")
        case "DecryptionFailure", "EncryptionFailure", "InvalidKeyId":
            return failure(
                "AWS can't decrypt \(subject)", try: "check that its KMS key is enabled, and allows kms:Decrypt")
        case "InvalidRequest":
            return failure("AWS does not give out \(subject)", try: "restore it, if it is scheduled for deletion")
        case "InternalFailure", "InternalServiceError", "InternalServiceFailure", "InternalServerError", "Server",
            "ServiceUnavailable":
            return failure("AWS has an outage", try: "wait until it is back")
        default: return failure("AWS refused \(subject)", try: "check name, service and address")
        }
    }
}
