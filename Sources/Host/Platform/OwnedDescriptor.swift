import Glibc

/// The number of a file descriptor. It owns nothing: it names a descriptor of a child or a library, or one of ours for
/// the length of a call.
package typealias Descriptor = Int32

/// An open file descriptor and its one owner: closed by `close`, or with the last reference.
///
/// The kernel gives a closed descriptor's number to the next file that is opened, so a late use would reach a stranger.
/// Here it stops the process instead. Used by one thread at a time.
package final class OwnedDescriptor {
    /// `nil`: closed or handed over.
    private var held: Descriptor?
    private let isStandard: Bool

    /// Takes over the result of a call that opens a descriptor; `nil`: it is negative. `errno` stays as it is.
    package convenience init?(opened number: Descriptor) {
        guard number >= 0 else { return nil }
        self.init(number)
    }

    /// Takes over an open descriptor, which nobody else may close.
    package convenience init(_ number: Descriptor) { self.init(number, isStandard: false) }

    private init(_ number: Descriptor, isStandard: Bool) {
        precondition(number >= 0, "\(number) is not a descriptor")
        held = number
        self.isStandard = isStandard
    }

    deinit { close() }

    /// The process's standard input, which stays open whatever happens to this object.
    package static var standardInput: OwnedDescriptor { OwnedDescriptor(STDIN_FILENO, isStandard: true) }
    /// The process's standard output, likewise.
    package static var standardOutput: OwnedDescriptor { OwnedDescriptor(STDOUT_FILENO, isStandard: true) }
    /// The process's standard error, likewise.
    package static var standardError: OwnedDescriptor { OwnedDescriptor(STDERR_FILENO, isStandard: true) }

    package var isOpen: Bool { held != nil }

    /// The number for one call; never to be stored.
    package var number: Descriptor {
        guard let held else { preconditionFailure("a descriptor was used after it was closed or handed over") }
        return held
    }

    /// Has no effect on a descriptor that is closed or handed over.
    package func close() {
        if let number = held.take(), !isStandard { _ = Glibc.close(number) }
    }

    /// Gives the descriptor to a new owner. All who still refer to this one find it closed.
    package func move() -> OwnedDescriptor { OwnedDescriptor(handOver(), isStandard: isStandard) }

    /// Gives the descriptor to a library, which closes it from now on.
    package func handOver() -> Descriptor {
        defer { held = nil }
        return number
    }
}
