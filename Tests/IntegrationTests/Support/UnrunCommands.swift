import Foundation
import TestSupport

/// The commands that pages show and that no tour can run, each with the reason.
enum UnrunCommands {
    private static let clientImage = "It needs an engine beside the laptop. Tests/Hosts/client_image.py runs it."

    /// By a command's first words.
    private static let reasons = [
        "Tools/test": "It runs this test.",
        "Tools/Fixtures/bare": "It runs Tools/test again, in a system that it downloads.",
        "Tools/soak": "It runs for hours.",
        "Tools/bench": "It makes a release build, and measures for up to an hour.",
        "Tools/quickstart": "It builds first. MainJobTests, StackLoginsTests and others check what it shows.",
        "Tools/simulate": "It makes a release build. SimulationTests runs the same simulators.",
        "Tools/torture": "It takes minutes. Tools/soak runs it.",
        "Tools/fuzz": "It needs a build with sanitizers. Tools/soak runs it.",
        "Tools/package": "It makes a release build. Packages runs it with --debug.",
        "Tools/Packaging/apt-repository": "It needs a key. PackageTests runs it with one of its own.",
        "Tools/freeze": "It writes a release's records into the repository.",
        "python3 Tools/Freezing/logs.py": "It builds another checkout. Tools/freeze runs it.",
        "Tools/wire": "It builds first, and `accept` rewrites the repository. Tools/test runs `wire check`.",
        "Tools/reference": "It builds first, and `--accept` rewrites the repository. Tools/test runs the same tests.",
        "Tools/scripts": "Tools/test runs it as a step of its own.",
        "Tools/Fixtures/hosts": "Pages only name it. BootedHosts runs it.",
        "Tools/rig": "Pages only name it. Rig runs it.",
        "Tools/Fixtures/guest": "It emulates whole machines, for many minutes. Tools/soak runs it.",
        "Tools/engine": "Pages only name it. RealEngine runs it, and Tools/soak fetches with it.",
        "Tools/interface": "Pages only name it. InterfaceTests runs it.",
        "Tools/site": "Pages only name it. ManualSiteTests runs it.",
        "Tools/build": "Tools/test runs it as a step of its own.",
        "apt-get update && apt-get install ./conclave_*_amd64.deb":
            "PackageTests installs the package as Installation.md shows.",
        "docker load --input conclave-*-client.tar": clientImage, "docker run --rm localhost/conclave": clientImage,
        "chmod +x conclave": clientImage, "docker tag localhost/conclave": clientImage,
        "docker push \"$REGISTRY/conclave\"": clientImage,
        "conformance_test_runner": "No package has protobuf's runner. ConformanceVectors plays its part.",
    ]

    /// Checks a command as far as that is possible without running it, and returns what is wrong.
    static func problems(of line: String) throws -> [String] {
        // Two spaces or a `#` begin an explanation, and variables may come before the program.
        let words = line.components(separatedBy: "  ")[0].prefix { $0 != "#" }.split(separator: " ")
            .drop { $0.contains("=") }
        guard let program = words.first else { return [] }
        let file = Repository.root.appending(path: program).path
        let isTool = program.hasPrefix("Tools/")
        if isTool, !FileManager.default.fileExists(atPath: file) { return ["\(program) does not exist"] }
        guard reasons.keys.contains(where: { words.starts(with: $0.split(separator: " ")) }) else {
            // Pages also name the folders of `Tools`, and the files in them.
            let isScript = try run("/usr/bin/test", ["-f", file, "-a", "-x", file]).code == 0
            let isOnlyNamed = isTool && words.count == 1 && (!isScript || program.count { $0 == "/" } > 1)
            return isOnlyNamed ? [] : ["no test runs it, and UnrunCommands gives no reason"]
        }
        guard isTool else { return [] }
        guard FileManager.default.isExecutableFile(atPath: file) else { return ["\(program) is not executable"] }
        // The script, and the folder of the program that it starts.
        let tools = Repository.root.appending(path: "Tools").path
        let sources = try run("/usr/bin/find", [tools, "-maxdepth", "2", "-path", "*\(program.drop { $0 != "/" })"])
            .lines
        let verb = words.dropFirst().prefix(1).filter { $0.allSatisfy(\.isLowercase) }
        return try (verb + words.filter { $0.hasPrefix("--") }).filter { word in
            let declared = "\"\(word.drop { $0 == "-" })\""
            return try run("/bin/grep", ["-rqswF", "-e", String(word), "-e", declared] + sources).code != 0
        }.map { "\(program) does not know \($0)" }
    }
}
