import CommandLine
import Foundation
import TestSupport
import Testing

/// The files with which a release is checked.
extension PackageTests {
    /// The parts of CycloneDX that `Tools/package` writes.
    private struct BillOfMaterials: Decodable {
        struct Component: Decodable {
            struct Hash: Decodable { let content: String }
            struct Property: Decodable { let name, value: String }
            let name, version: String
            let purl: String?
            let hashes: [Hash]?
            let properties: [Property]?

            func files(_ linkage: String) -> [String] {
                (properties ?? []).filter { $0.name == "conclave:linked:\(linkage)" }.map(\.value)
            }
        }
        struct Dependency: Decodable {
            let ref: String
            let dependsOn: [String]
        }
        let components: [Component]
        let dependencies: [Dependency]

        func libraries(of program: String) -> [Component] {
            let purls = dependencies.first { $0.ref == program }?.dependsOn ?? []
            return components.filter { purls.contains($0.purl ?? "") }
        }
    }

    private var release: String { "conclave-\(programVersion)-\(Packages.architecture)" }

    @Test func `the checksums cover the package, the tarballs and their bills of materials`() throws {
        let checked = try run("/usr/bin/env", ["-C", try Packages.folder(), "sha256sum", "--check", "SHA256SUMS"])
        let endings = [".tar.gz", ".cdx.json", "-static.tar.gz", "-static.cdx.json", "-symbols.tar.gz", "-client.tar"]
        let others = endings.map { release + $0 }
        #expect(Set(checked.lines) == Set(([Packages.name(revision: 1)] + others).map { "\($0): OK" }))
    }

    @Test(arguments: ["", "-static"])
    func `the symbols name the functions of a stripped daemon`(suffix: String) throws {
        let folder = TemporaryFolder()
        let (packages, daemon) = (try Packages.folder(), "\(release)\(suffix)/bin/conclaved")
        let script = """
            cd \(folder.path) && tar -xzf \(packages)/\(release)\(suffix).tar.gz && tar -xzf \(packages)/\(release)-symbols.tar.gz
            symbols=\(release)-symbols/\(release)\(suffix)/conclaved
            nm \(daemon) 2>&1
            addr2line -f -e $symbols "$(objdump -f \(daemon) | sed -n 's/^start address //p')"
            addr2line -f -e $symbols "$(nm $symbols | grep -m 1 ' T .*ReplicatedA0V8ApplyingE5apply' | cut -d ' ' -f 1)" | swift demangle
            """
        let lines = try run("/bin/bash", ["-c", script]).lines
        #expect(lines.first?.hasSuffix("no symbols") == true && lines.contains("_start"), "\(lines)")
        #expect(lines.contains { $0.contains("Store.ReplicatedStore.apply(") }, "\(lines)")
    }

    @Test(arguments: [false, true])
    func `a bill of materials describes the programs that were packed`(isStatic: Bool) throws {
        let (packages, name) = (try Packages.folder(), release + (isStatic ? "-static" : ""))
        let folder = "/tmp/conclave-test-release-\(UUID().uuidString.prefix(8))"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let archive =
            isStatic
            ? "gzip -dc \(packages)/\(name).tar.gz"
            : "dpkg-deb --fsys-tarfile \(packages)/\(Packages.name(revision: 1))"
        let unpack =
            "mkdir \(folder) && \(archive) | tar -x -C \(folder) --wildcards --xform 's|.*/||' '*/bin/conclave*'"
        try #require(try run("/bin/sh", ["-c", unpack]).code == 0)
        let bill = try JSONDecoder().decode(
            BillOfMaterials.self, from: Data(contentsOf: URL(filePath: "\(packages)/\(name).cdx.json")))

        let programs = bill.components.filter { $0.purl == nil }
        #expect(programs.map(\.name) == (try FileManager.default.contentsOfDirectory(atPath: folder).sorted()))
        for program in programs {
            let (path, libraries) = ("\(folder)/\(program.name)", bill.libraries(of: program.name))
            #expect(
                try run("/usr/bin/sha256sum", [path]).output == "\(program.hashes?.first?.content ?? "")  \(path)\n")
            let needed = try run("/usr/bin/objdump", ["--private-headers", path]).output.matches(of: /NEEDED +(\S+)/)
                .map { String($0.1) }
            let isDriver = program.name == "conclave-driver"
            #expect(needed.isEmpty == (isStatic && !isDriver))
            #expect(needed.contains("libcurl.so.4") == isDriver, "\(program.name)")
            if isStatic {
                let others = needed.filter {
                    $0.prefixMatch(of: /libcurl|libc\.|libm\.|libstdc|libgcc_s|ld-linux/) == nil
                }
                #expect(others == [], "\(program.name)")
            }
            let dynamic = libraries.map { $0.files("dynamic") }.filter { !$0.isEmpty }
            #expect(Set(needed).subtracting(dynamic.joined()) == [], "\(program.name)")
            #expect(dynamic.filter { Set($0).isDisjoint(with: needed) } == [], "\(program.name)")
            #expect(libraries.contains { $0.files("static").contains("libswiftCore.a") }, "\(program.name)")
        }

        let compiler = try run("/usr/bin/env", ["swiftc", "--version"]).all
        for library in bill.components where library.purl != nil {
            if library.name == "swift-runtime" {
                #expect(compiler.contains("Swift version \(library.version) "))
            } else {
                let installed = try run("/usr/bin/dpkg-query", ["--show", "--showformat=${Version}", library.name])
                #expect(installed.output == library.version)
                #expect(library.purl?.removingPercentEncoding?.contains("/\(library.name)@\(library.version)?") == true)
            }
        }
        let daemon = bill.libraries(of: "conclaved").flatMap { $0.files(isStatic ? "static" : "dynamic") }
        for library in ["libsodium", "libuv", "liblz4", "libc."] {
            #expect(daemon.contains { $0.hasPrefix(library) }, "\(library)")
        }
    }
}
