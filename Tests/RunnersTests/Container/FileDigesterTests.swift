import Foundation
import Meanings
import Model
import TestSupport
import Testing
import UnnamedVolumes

@testable import ContainerRunning

/// A volume is written when its regular files differ from its image's.
struct FileDigesterTests {
    private let folder: TemporaryFolder

    init() throws {
        folder = TemporaryFolder("digester")
        try run("mkdir -p site/empty; echo welcome >site/index; ln -s /etc site/link")
    }

    private func run(_ script: String) throws {
        let shell = Process()
        shell.executableURL = URL(filePath: "/bin/sh")
        shell.arguments = ["-ec", script]
        shell.currentDirectoryURL = URL(filePath: folder.path)
        try shell.run()
        shell.waitUntilExit()
        try #require(shell.terminationStatus == 0)
    }

    private var files: FileDigest? {
        FileDigester(ignoringEmpty: ["/site/secret"]).digest(folder.path) { _ in true }?.files
    }

    @Test(arguments: [
        "echo WELCOME >site/index", "touch site/marker", "mv site/index site/home", "rm site/index",
        "echo value >site/secret", #"touch "$(printf 'site/\377')""#,
    ])
    func `any change of a regular file counts`(script: String) throws {
        let before = try #require(files)
        try run(script)
        #expect(files != before)
    }

    @Test(arguments: [
        "mkdir site/new", "ln -s index site/alias", "mkfifo site/pipe", "touch site/secret", "touch site/index",
        "chmod 600 site/index",
    ])
    func `folders, links, times, modes and the files that an engine makes for mounts do not count`(script: String)
        throws
    {
        let before = try #require(files)
        try run(script)
        #expect(files == before)
    }

    @Test func `a folder with only folders and links has no files`() throws {
        try run("rm site/index")
        #expect(files?.hasFiles == false)
    }

    @Test func `the size is that of the files`() {
        #expect(FileDigester().digest(folder.path) { _ in false }?.bytes == 8)
    }
}
