import CommandLine
import Foundation
import TestSupport
import Testing

/// The oldest libraries with which the complete tarball, and the static one's driver, are promised to load.
extension PackageTests {
    private static let olderSystem = FetchedProgram.fetchPackages(
        named: "glibc-2.34-libcurl",
        [
            "sysroot_linux-64=2.34", "libstdcxx-ng=11", "libgcc-ng=11", "libsodium=1.0.18", "libuv=1.42", "yaml=0.2.5",
            "lz4-c=1.9.3", "libzlib=1.2.11", "libmicrohttpd=0.9.75", "libcurl=7.76",
        ])

    @Test(
        .enabled(if: Packages.architecture == "amd64", "the sysroot is for amd64"),
        .enabled(if: olderSystem != nil, "the sysroot comes by micromamba"))
    func `every program of the complete tarball runs on glibc 2.34`() throws {
        let system = try #require(Self.olderSystem)
        let glibc = "\(system)/x86_64-conda-linux-gnu/sysroot/lib64"
        let loader = "\(glibc)/ld-linux-x86-64.so.2"
        let options = ["--inhibit-cache", "--library-path", "\(glibc):\(system)/lib"]
        #expect(try run(loader, ["--version"]).output.contains("version 2.34"))

        let folder = TemporaryFolder()
        let tarball = "\(try Packages.folder())/conclave-\(programVersion)-amd64.tar.gz"
        let unpack = ["-xzf", tarball, "-C", folder.path, "--strip-components=2", "--wildcards", "*/bin/conclave*"]
        try #require(try run("/bin/tar", unpack).code == 0)
        let programs = try FileManager.default.contentsOfDirectory(atPath: folder.path)
        #expect(programs.count == 7)
        for program in programs {
            let path = "\(folder.path)/\(program)"
            // The programs bind all their symbols when they start, so one start finds any that is missing.
            let started = try run(loader, options + [path, "--help"])
            #expect(started.code == 0, "\(started.all)")
            // This libcurl has no versions of symbols, like that of most distributions.
            #expect(!started.all.contains("libcurl.so.4: no version information"), "\(started.all)")
            #expect(started.output.contains(program))
            let libraries = try run(loader, options + ["--list", path]).lines.filter { $0.contains("=>") }
            #expect(libraries.contains { $0.contains("libc.so.6") })
            #expect(libraries.filter { !$0.contains("=> \(system)/") } == [], "\(program)")
        }

        let name = "conclave-\(programVersion)-amd64-static"
        let driver = "\(name)/bin/conclave-driver"
        try #require(
            try run("/bin/tar", ["-xzf", "\(try Packages.folder())/\(name).tar.gz", "-C", folder.path, driver]).code
                == 0)
        let version = try run(loader, options + ["\(folder.path)/\(driver)", "--version"])
        #expect(version.all == "exit 0\nconclave-driver \(programVersion)\n")
    }
}
