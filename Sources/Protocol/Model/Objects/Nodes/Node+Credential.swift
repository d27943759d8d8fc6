import Wire

extension Node {
    /// The newest credential that the node was issued.
    package var credential: Credential {
        get {
            Credential {
                $0.key = key
                $0.serial = serial
                $0.ticket = ticket
                $0.ticketEpoch = ticketEpoch
                $0.rootEpoch = max(1, rootEpoch)
            }
        }
        set {
            key = newValue.key
            serial = newValue.serial
            ticket = newValue.ticket
            ticketEpoch = newValue.ticketEpoch
            rootEpoch = newValue.rootEpoch
        }
    }

    /// The newest credential that the node is known to have stored.
    package var confirmedCredential: Credential { previous ?? credential }
}
