/// How the leader has `conclave-driver` verify an OIDC token, which is the program's standard input.
///
/// The program prints the claims as lines `NAME=VALUE`, or ends with `DriverExit.refused`.
package enum TokenContract {
    package static let name = "verify-token"
    /// The variables with the issuer's URL, and with the permission to fetch its keys.
    package static let issuer = "CONCLAVE_ISSUER"
    package static let mayFetch = "CONCLAVE_MAY_FETCH"
    /// The file with the issuer's keys: in `$CONCLAVE_VALUES` as last fetched, and in `$CONCLAVE_OUTPUT` after a fetch.
    package static let keys = "keys"
}
