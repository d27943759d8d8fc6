import CLinux

/// The system's message for an errno.
package func errorText(_ code: Int32) -> String {
    unsafe String(cString: cl_error_text(code))
}
