import Cryptography
import Model
import Platform

/// The real environment, on one loop.
package final class LinuxEnvironment: Host {
    package let loop: Loop
    package var time: any Time { loop }
    package var work: any Work { loop }
    package var sockets: any Sockets { loop }
    package let files: any Files = LinuxFiles()
    package var processes: any Processes { loop }
    package let cgroups: any Cgroups = LinuxCgroups()
    package var signals: any Signals { loop }
    package var quarantine = CrashQuarantine()
    package func makeGenerator() -> SecureGenerator { SecureGenerator() }
    package init(_ loop: Loop = Loop()) { self.loop = loop }
}
