import DriverContract
import Text

/// Gives a service a new key, with a certificate of the cluster's authority and the roots to trust.
///
/// The store has checked the names. Nothing is revoked: a certificate's life is short instead.
struct CertificateDriver: Driver {
    static let settings = [
        Setting("service", "the service, whose name is the subject"),
        Setting("names", "further host names or addresses, with commas between", standard: ""),
        Setting("lifetime", "how long a certificate lasts", standard: "360h"), OpenSSL.keyType,
    ]

    private let run: DriverRun

    init(_ run: DriverRun) { self.run = run }

    func obtain() throws(Failure) -> String {
        try run.checkFields(offered: ["certificate", "bundle"], needed: "certificate")
        let path = "\(DriverRun.variable("CONCLAVE_VALID"))/\(CertificateContract.issuerFile)"
        let (openssl, issuer) = (
            try OpenSSL(), try Issuer(text: String(decoding: try Files.readBytes(at: path), as: UTF8.self))
        )
        try issuer.checkNotEnded()
        let seconds = ((try? Moments.read(duration: run["lifetime"])) ?? 0) / 1_000_000_000
        let names = CertificateContract.alternativeNames(
            service: run["service"], names: run["names"], identity: DriverRun.variable(CertificateContract.identity))
        let (key, end) = (try openssl.makeKey(run["key-type"], rsaBits: 2048), min(OpenSSL.now + seconds, issuer.end))
        let issued = try issuer.issue(
            for: key, isRSA: run["key-type"] == "rsa", as: run["service"], names: names, until: end, openssl)
        try run.writeFields(["certificate": issued.chain, "bundle": DriverRun.variable(CertificateContract.bundle)])
        try run.report(.handle, "serial \(issued.serial)")
        try run.report(.expires, "\(end)")
        // Not by `end`: near the end of the authority's own chain, a renewal would bring nothing.
        try run.report(.refresh, "+\(seconds * 2 / 3)")
        return key
    }
}
