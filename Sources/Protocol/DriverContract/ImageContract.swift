/// How the leader has `conclave-driver` ask a registry whether it still gives out an image.
///
/// The program's standard input is the login, if there is one. It ends with `DriverExit.refused` for a login that the
/// registry refuses, and with `DriverExit.gone` for an image that it lacks. Its folder of secrets has the files of
/// the registry's `certs.d`.
package enum ImageContract {
    package static let name = "check-image"
    package static let program = "lookup"
    /// The variable with the image's name.
    package static let image = "CONCLAVE_IMAGE"
    /// The variable with the insecure registries of the leader's engine, separated by spaces.
    package static let insecureRegistries = "CONCLAVE_INSECURE_REGISTRIES"
}
