/// The variables that the leader sets only for some runs of a driver.
package enum StoreContract {
    /// The registry that the secret is a login to, from its label.
    package static let registry = "CONCLAVE_REGISTRY"
    /// Set while a firewall keeps the run off the cluster's hosts; see `DriverTraits.avoidsHosts`.
    package static let avoidsHosts = "CONCLAVE_AVOIDS_HOSTS"
    /// Set if the run must not connect to the leader's loopback, whether or not a firewall prevents that.
    package static let avoidsLoopback = "CONCLAVE_AVOIDS_LOOPBACK"
}
