/// Something that two versions of the protocol read differently.
package struct Break: Equatable {
    /// The affected element: a field (`Heartbeat.applied`), a message, an enum value, `frame type 35`, or a file.
    package var element: String
    package var what: String
    /// The failure that occurs when the two versions meet.
    package var why: String
    /// The affected parties.
    package var whom: String
}

/// A change that does not break the wire format, but should be known.
package struct Remark: Equatable {
    package var element: String
    package var what: String
}

/// The changes to the protocol between two versions.
package struct Changes: Equatable {
    package var breaks: [Break] = []
    package var remarks: [Remark] = []

    package init() {}
}
