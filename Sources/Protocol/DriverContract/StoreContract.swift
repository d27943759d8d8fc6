/// The variables that the leader sets only for some runs of a driver, and the settings of stores that it knows.
package enum StoreContract {
    /// The registry that the secret is a login to, from its label.
    package static let registry = "CONCLAVE_REGISTRY"
    /// Set while a firewall keeps the run off the cluster's hosts; see `DriverTraits.avoidsHosts`.
    package static let avoidsHosts = "CONCLAVE_AVOIDS_HOSTS"
    /// Set if the run must not connect to the leader's loopback, whether or not a firewall prevents that.
    package static let avoidsLoopback = "CONCLAVE_AVOIDS_LOOPBACK"
    /// Those of `CONCLAVE_FIELDS` that the source may lack, since their secrets are not needed any more.
    package static let optionalFields = "CONCLAVE_OPTIONAL_FIELDS"
    /// Set if a store's driver has never given the secret a value.
    package static let isNew = "CONCLAVE_IS_NEW"

    /// The options that say at which store a driver logs in, and as whom.
    package static let loginOptions: Set = [
        "address", "access-key-id", "auth-mount", "login-body", "login-path", "namespace", "region", "role-id",
        "token-header",
    ]
    /// The one seed that is no part of a login.
    package static let authoritySeed = "ca"
}
