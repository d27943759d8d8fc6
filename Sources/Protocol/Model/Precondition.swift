// Swift's own functions of these names stop a release build without a message. These replace them wherever `Model` is
// imported, so that a stopped daemon or simulation names the rule that was broken.

/// Stops the process with `message` unless `condition` holds.
@inlinable
@inline(__always)
package func precondition(
    _ condition: @autoclosure () -> Bool, _ message: @autoclosure () -> String = "", file: StaticString = #fileID,
    line: UInt = #line
) {
    if !condition() { preconditionFailure(message(), file: file, line: line) }
}

/// Stops the process with `message`.
@inlinable
@inline(never)
package func preconditionFailure(
    _ message: @autoclosure () -> String = "", file: StaticString = #fileID, line: UInt = #line
) -> Never {
    fatalError(message(), file: file, line: line)
}
