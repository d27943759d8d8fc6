import Model

extension SignOn {
    /// The longest subject that OpenID Connect allows, in bytes.
    package static let subjectBytes = 255
}

extension ClusterID {
    /// The claim `aud` of a token that is meant for this cluster.
    package var audience: String { "conclave:\(self)" }
}
