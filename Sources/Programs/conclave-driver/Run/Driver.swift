/// The steps of a driver, of which one process carries out one. `WriteSource.md` has the contract.
protocol Driver: SendableMetatype {
    static var settings: [Setting] { get }

    init(_ run: DriverRun) throws(Failure)
    /// Returns the main value, after giving the run all other results.
    func obtain() throws(Failure) -> String
    func prepare() throws(Failure)
    func retire() throws(Failure)
    /// Tries the present credential, and lists those that the driver has made.
    func check() throws(Failure)
}
