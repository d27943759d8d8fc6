import CLinux
import Platform

/// Re-executes the program with settings that keep the values in its memory from leaving copies elsewhere.
///
/// The symbols of all libraries are bound at once: with the usual lazy binding, the dynamic linker saves the vector
/// registers on the thread's stack, including any remains of a copied secret. Unlike a linker flag of our own, this
/// covers the libraries as well. A crash leaves no core file and, unless `SWIFT_BACKTRACE` asks for one, no report:
/// Swift's report shows the memory that the registers point to.
package func leaveNoTraces() throws(SystemError) {
    let code = cl_leave_no_traces()
    guard code == 0 else { throw SystemError("restart the program with hardened settings", code: code) }
}

/// Hardens the process, before it has secrets or threads: no core file, no tracer, no inherited mask.
package func hardenProcess() throws(SystemError) {
    let code = cl_harden()
    guard code == 0 else { throw SystemError("harden the process", code: code) }
}
