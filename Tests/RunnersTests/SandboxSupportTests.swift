import Meanings
import Model
import Platform
import TestSupport
import Testing

@testable import HostAccess
@testable import ProcessRunning

/// Trials of the real sandbox, through a `bwrap` that is a script around the real one.
@Suite(.enabled(if: canSandbox, "sandboxes need user 0 and /usr/bin/bwrap"), .serialized)
struct SandboxSupportTests {
    private let scratch = Scratch()

    private static let sound = #"exec bwrap "$@""#
    private static let powerless = #"exec bwrap --cap-drop ALL "$@""#

    private func install(_ script: String) throws {
        try SmallFile.replace("\(scratch.path)/bwrap", Array("#!/bin/sh\n\(script)\n".utf8), mode: 0o700)
    }

    private func triedNode(hasAppArmor: Bool = false) throws -> TestNode {
        let node = try TestNode(bubblewrap: "\(scratch.path)/bwrap", hasAppArmor: hasAppArmor)
        var isOver = false
        node.runner.support.beginSelfTests(in: "\(scratch.path)/trial", as: 65534, patience: .seconds(600)) {
            isOver = true
        }
        node.wait { isOver }
        #expect(!exists("\(scratch.path)/trial"))
        return node
    }

    @Test(arguments: [
        ("echo 'bwrap: Unknown option --perms' >&2; exit 1", "install version 0.5.0"),
        (SandboxSupportTests.powerless, "capabilities"), ("", "is not installed"),
    ])
    func `a runner that can't start a task is unavailable until the host is mended`(script: String, reason: String)
        throws
    {
        if !script.isEmpty { try install(script) }
        let node = try triedNode()
        #expect(node.runner.unavailable?.contains(reason) == true, "\(node.runner.unavailable ?? "")")
        var isOffered = false
        node.runner.startRunner(keeping: []) { [weak node] in isOffered = node?.runner.unavailable == nil }
        try install(Self.sound)
        node.wait { isOffered }
        #expect(node.runner.unavailable == nil)
    }

    @Test func `a sandbox that breaks later is withdrawn after the first task that fails`() throws {
        try install(Self.sound)
        let node = try triedNode()
        #expect(node.runner.unavailable == nil)
        try install(Self.powerless)
        let task = try node.launch("true")
        try node.start(task)
        #expect(node.end(task) != .ended(code: 0, reason: ""))
        #expect(node.finish(task) == [])
        node.wait { node.runner.unavailable != nil }
    }

    @Test func `a profile that is attached to bubblewrap's path does not keep tasks from running`() throws {
        try install("case $0 in */bwrap) \(Self.powerless) ;; esac; \(Self.sound)")
        let node = try triedNode(hasAppArmor: true)
        let task = try node.launch("grep CapEff /proc/self/status; ls /proc/self/fd")
        try node.start(task)
        #expect(node.end(task) == .ended(code: 0, reason: ""))
        #expect(node.log(task) == "CapEff:\t0000000000000000\n0\n1\n2\n3\n")
        #expect(node.finish(task) == [])
    }
}
