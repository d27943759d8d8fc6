/// The reason why an identity, a certificate or a token is refused. For the local log; a peer learns nothing.
package enum IdentityError: Error, Equatable {
    /// The certificate does not chain to the cluster's root, or has another purpose; says which check failed.
    case certificate(String)
    /// The node table does not have this node, key, serial or ticket; says which.
    case notListed(String)
    /// The certificate is not valid by this host's clock, which differs from its owner's; says by how much.
    case clock(String)
    /// The text is not a join token; says why, for the person who typed it.
    case token(String)
}

extension IdentityError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .certificate(let why), .clock(let why), .token(let why): why
        case .notListed("node"): "this cluster has no such node"
        case .notListed(let what): "this cluster knows the node by another \(what)"
        }
    }
}
