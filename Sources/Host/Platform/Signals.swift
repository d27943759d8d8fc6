/// The signals that the kernel or a person sends to the whole process.
package protocol Signals: AnyObject {
    /// Calls `handler` on the loop each time signal `number` arrives, until the result is cancelled.
    ///
    /// The signal's default action, such as ending the process, is off while any handler is registered. Several
    /// arrivals before a turn may result in one call. Dropping the result does not cancel the handler.
    /// - Throws: `EINVAL` for a number that can't be caught.
    @discardableResult
    func onSignal(_ number: Int32, _ handler: @escaping () -> Void) throws(SystemError) -> any Timer
}
