/// The steps of a driver, of which one process carries out one. `WriteSource.md` has the contract.
protocol Driver: SendableMetatype {
    static var settings: [Setting] { get }
    /// Whether options and seeds whose names have no small letters are variables for its client.
    static var takesVariables: Bool { get }

    init(_ run: DriverRun) throws(Failure)
    /// Returns the main value, after giving the run all other results.
    func obtain() throws(Failure) -> String
    func prepare() throws(Failure)
    func retire() throws(Failure)
    /// Tries the present credential, and lists those that the driver has made.
    func check() throws(Failure)
}

/// A driver whose values need nothing made or removed at a server has only `obtain`.
extension Driver {
    static var takesVariables: Bool { false }

    func prepare() throws(Failure) {}
    func retire() throws(Failure) {}
    func check() throws(Failure) {}
}
