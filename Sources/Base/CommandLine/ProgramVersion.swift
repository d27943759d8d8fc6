/// The version of all programs, and of their packages.
package let programVersion = "0.12.0"
