import Model

extension GetJoinToken {
    package var isLimited: Bool { expiresMilliseconds > 0 || uses > 0 || approve }
    /// Whether the request makes a new token.
    package var isChange: Bool { rotate || isLimited }
}
