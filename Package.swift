// swift-tools-version: 6.3
import PackageDescription

/// What every module of ours is compiled with: the strictest the language has, and no warning survives.
let strict: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableExperimentalFeature("Lifetimes"),
    .strictMemorySafety(),
    .treatAllWarnings(as: .error),
]

/// A module of `Sources`, with the arrows that leave it. `Tools/arrows` holds these against `Sources/README.md`
/// and against the imports.
func module(_ name: String, _ arrows: String...) -> Target {
    .target(name: name, dependencies: arrows.map { .init(stringLiteral: $0) }, swiftSettings: strict)
}

/// The tests of one module; `arrows` are what they need beside it.
func tests(_ name: String, _ arrows: String...) -> Target {
    .testTarget(
        name: "\(name)Tests", dependencies: arrows.map { .init(stringLiteral: $0) },
        exclude: data[name] ?? [], swiftSettings: strict)
}

/// What lies beside the tests and is not Swift.
let data = [
    "Raft": ["Transcripts", "Vectors"], "Compose": ["Stacks"], "WireTools": ["Golden", "Captures"],
    "Fuzz": ["Cases", "Oracle", "README.md"], "Storage": ["Vectors"], "Noise": ["Vectors"], "Runners": ["Vectors"],
    "Wire": ["Vectors/Conformance", "Vectors/Protobuf"], "Integration": ["Releases"],
]

func program(_ name: String, _ arrows: String..., path: String? = nil) -> Target {
    .executableTarget(
        name: name, dependencies: arrows.map { .init(stringLiteral: $0) }, path: path, swiftSettings: strict)
}

/// A library of Debian's, imported by the one module that owns it.
func library(_ name: String, pkgConfig: String, debian: String) -> Target {
    .systemLibrary(name: name, pkgConfig: pkgConfig, providers: [.apt([debian])])
}

let package = Package(
    name: "conclave",
    products: [
        .executable(name: "conclave", targets: ["conclave"]),
        .executable(name: "conclaved", targets: ["conclaved"]),
        .executable(name: "conclave-web", targets: ["conclave-web"]),
        // For clients, and for programs beside this package: the messages and their codec.
        .library(name: "ConclaveMessages", targets: ["Raft", "Model", "Wire", "Bytes"]),
        // For programs that use a cluster; `Sources/Client/README.md` has one.
        .library(name: "ConclaveClient", targets: ["Client", "Model"]),
    ],
    targets: [
        library("CSodium", pkgConfig: "libsodium", debian: "libsodium-dev"),
        library("CLZ4", pkgConfig: "liblz4", debian: "liblz4-dev"),
        library("CZlib", pkgConfig: "zlib", debian: "zlib1g-dev"),
        library("CUV", pkgConfig: "libuv", debian: "libuv1-dev"),
        library("CYAML", pkgConfig: "yaml-0.1", debian: "libyaml-dev"),
        library("CMicroHTTP", pkgConfig: "libmicrohttpd", debian: "libmicrohttpd-dev"),
        .target(name: "CLinux", cSettings: [.define("_GNU_SOURCE")]),

        module("Bytes"),
        module("Wire", "Bytes"),
        module("Primitives", "Bytes", "CSodium"),
        module("Compression", "Bytes", "CLZ4", "CZlib"),
        module("Model", "Wire", "Bytes"),
        module("Text", "Bytes"),
        module("Certificates", "Text", "Primitives", "Bytes"),
        module("HTTP", "Bytes"),
        module("DockerJSON", "Model", "Text", "Wire", "Bytes"),
        module("Figures", "DockerJSON", "Model"),
        module("Noise", "Primitives", "Bytes"),
        module("Identity", "Model", "Primitives", "Wire", "Bytes"),
        module("Sealing", "Noise", "Primitives", "Model", "Wire", "Bytes"),
        module("Link", "Identity", "Noise", "Model", "Primitives", "Wire", "Bytes"),
        module("Raft", "Model", "Wire", "Bytes"),
        module("Segments", "Model", "Primitives", "Compression", "Wire", "Bytes"),
        module("Store", "Certificates", "Model", "Primitives", "Text", "Wire", "Bytes"),
        module(
            "Storage", "Store", "Segments", "Raft", "Sealing", "Model", "Primitives", "Compression", "Wire", "Bytes"),
        module("Planning", "Store", "Model", "Wire", "Bytes"),
        module("Dispatching", "Store", "Model", "Wire", "Bytes"),
        module("Worker", "Model", "Wire", "Bytes"),
        module("ClientAPI", "Store", "Model", "Wire", "Bytes"),
        module("Relaying", "Store", "Model", "Wire", "Bytes"),
        module(
            "Custody", "Store", "Certificates", "Raft", "Identity", "Sealing", "Text", "Model", "Primitives", "Wire",
            "Bytes"),
        module("Logging", "Text"),
        module("Chronicle", "Store", "Logging", "Text", "Model", "Wire", "Bytes"),
        module("CommandLine", "Text"),
        module("Seams", "Model", "Primitives", "Wire", "Bytes"),
        module("Channels", "Seams", "Link", "Identity", "Sealing", "Logging", "Model", "Primitives", "Wire", "Bytes"),
        module("NodeAgent", "Certificates", "Seams", "Worker", "Model", "Wire", "Bytes"),
        module(
            "Managing", "Chronicle", "Channels", "Custody", "Relaying", "ClientAPI", "Planning", "Dispatching",
            "Storage", "Store",
            "Segments", "Raft", "Link", "Identity", "Sealing", "Seams", "Logging", "Text", "Model", "Primitives",
            "Wire", "Bytes"),
        module(
            "Node", "Managing", "NodeAgent", "Channels", "Custody", "Relaying", "Dispatching", "Worker", "Storage",
            "Store", "Segments", "Raft", "Link", "Identity", "Sealing", "Seams", "Logging", "Model", "Primitives",
            "Wire", "Bytes"),
        module("Linux", "Seams", "Model", "Primitives", "Wire", "Bytes", "CUV", "CLinux"),
        .target(
            name: "Client", dependencies: ["Linux", "Link", "Seams", "Model", "Wire", "Bytes"], exclude: ["README.md"],
            swiftSettings: strict),
        module("Disks", "Segments", "Bytes"),
        module("Histories"),
        module("Adversaries", "Model", "Wire", "Bytes"),
        module(
            "Simulator", "Managing", "NodeAgent", "Client", "Disks", "Histories", "Adversaries", "Node", "Storage",
            "Raft", "Segments", "Store", "Dispatching", "Worker", "Identity", "Sealing", "Logging", "Seams",
            "Primitives", "Model", "Wire", "Bytes"),
        .target(
            name: "Runners", dependencies: ["Seams", "DockerJSON", "HTTP", "Text", "Model", "Wire", "Bytes"],
            exclude: ["Helper"], swiftSettings: strict, plugins: ["EmbedHelper"]),
        .plugin(name: "EmbedHelper", capability: .buildTool(), path: "Tools/Plugins/EmbedHelper"),
        module("Compose", "Model", "Text", "Wire", "Bytes", "CYAML"),
        module("Diagnosis", "Text"),
        module("Provisioning", "Diagnosis", "Compose", "Text"),
        program(
            "conclaved", "Diagnosis", "Managing", "NodeAgent", "Node", "Storage", "Segments", "Linux", "Runners",
            "CommandLine",
            "Logging", "Seams", "Text", "Model", "Primitives", "Wire", "Bytes"),
        program(
            "conclave", "Chronicle", "Provisioning", "Diagnosis", "Runners", "Client", "Storage", "Store", "Linux",
            "CommandLine", "DockerJSON", "Text", "Compose", "Seams",
            "Primitives", "Model", "Wire", "Bytes"),
        .executableTarget(
            name: "conclave-web",
            dependencies: [
                "Client", "Figures", "DockerJSON", "CommandLine", "Linux", "Seams", "Text", "Primitives", "Model",
                "Wire", "Bytes", "CMicroHTTP",
            ], resources: ["html", "css", "js"].map { .embedInCode("Page/page.\($0)") }, swiftSettings: strict),

        program("arrows", path: "Tools/Programs/arrows"),
        program("wire", "WireTools", "CommandLine", "Wire", "Bytes", path: "Tools/Programs/wire"),
        .target(name: "Expectations", path: "Tools/Library/Expectations", swiftSettings: strict),
        program("expectations", "Expectations", path: "Tools/Programs/expectations"),
        .target(
            name: "WireTools",
            dependencies: [
                "Link", "Identity", "Noise", "Sealing", "Raft", "Segments", "Store", "Model", "Wire", "Bytes",
            ],
            path: "Tools/Library/WireTools", swiftSettings: strict),
        .target(name: "NetworkHosts", path: "Tools/Library/NetworkHosts", swiftSettings: strict),
        .target(
            name: "DaemonTools", dependencies: ["Linux", "Link", "Seams", "Model", "Wire", "Bytes"],
            path: "Tools/Library/DaemonTools", swiftSettings: strict),
        program(
            "torture", "Client", "DaemonTools", "NetworkHosts", "TestSupport", "Histories", "Linux", "Seams", "Model",
            "Wire", "Bytes", path: "Tools/Programs/torture"),
        program(
            "bench", "Client", "Managing", "HTTP", "DaemonTools", "NetworkHosts", "Runners", "Linux", "Raft",
            "Planning", "Dispatching", "Segments", "Store", "Channels", "Custody", "Worker", "Link", "Identity",
            "Sealing", "Logging",
            "Text", "Seams", "Model", "Primitives", "Wire", "Bytes", path: "Tools/Programs/bench"),
        program("simulate", "Simulator", "Model", "Wire", "Bytes", path: "Tools/Programs/simulate"),
        .target(name: "Mutants", path: "Tools/Library/Mutants", swiftSettings: strict),
        program("mutants", "Mutants", path: "Tools/Programs/mutants"),

        .target(
            name: "Conformance", dependencies: ["Wire", "Bytes"], path: "Tests/Conformance", swiftSettings: strict),
        .target(
            name: "TestSupport", dependencies: ["Store", "Model", "Wire", "Bytes"], path: "Tests/TestSupport",
            swiftSettings: strict),
        // With the compiler's default settings, as in a user's package.
        .executableTarget(name: "client-example", dependencies: ["Client", "Model"], path: "Tests/client-example"),
        program("conformance-testee", "Conformance", "Wire", "Bytes", path: "Tests/conformance-testee"),

        tests("Bytes", "Bytes"),
        tests("Wire", "TestSupport", "Conformance", "conformance-testee", "Wire", "Bytes"),
        tests("Primitives", "TestSupport", "Primitives", "Bytes"),
        tests("Compression", "Compression", "Bytes"),
        tests("Model", "TestSupport", "WireTools", "Model", "Wire", "Bytes"),
        tests("WireTools", "TestSupport", "WireTools", "Model", "Wire", "Bytes"),
        tests("Expectations", "Expectations"),
        tests("Mutants", "TestSupport", "Mutants"),
        tests("Noise", "TestSupport", "Noise", "Primitives", "Bytes"),
        tests("Identity", "Identity", "Model", "Primitives", "Wire", "Bytes"),
        tests("Sealing", "Sealing", "Primitives", "Model", "Wire", "Bytes"),
        tests(
            "Link", "TestSupport", "Custody", "Sealing", "Link", "Identity", "Noise", "Model", "Primitives", "Wire",
            "Bytes"),
        tests("Raft", "TestSupport", "Raft", "Model", "Wire", "Bytes"),
        tests("Segments", "Segments", "Disks", "Model", "Primitives", "Wire", "Bytes"),
        tests("Store", "TestSupport", "Store", "Model", "Wire", "Bytes"),
        tests(
            "Storage", "TestSupport", "Storage", "Disks", "Store", "Segments", "Raft", "Sealing", "Model", "Primitives",
            "Wire", "Bytes"),
        tests("Histories", "Histories", "Bytes"),
        tests("Planning", "Planning", "Store", "Model", "Wire", "Bytes"),
        tests("Dispatching", "Dispatching", "Store", "Model", "Wire", "Bytes"),
        tests("Worker", "Worker", "Model", "Wire", "Bytes"),
        tests("ClientAPI", "TestSupport", "ClientAPI", "Store", "Model", "Wire", "Bytes"),
        tests("Relaying", "TestSupport", "Relaying", "Store", "Model", "Wire", "Bytes"),
        tests(
            "Custody", "Bytes", "Identity", "Model", "Primitives", "Raft", "Sealing", "Store", "TestSupport", "Wire",
            "Custody"),
        tests("Text", "Text", "Bytes"),
        tests("Certificates", "TestSupport", "Certificates", "Bytes"),
        tests("HTTP", "HTTP", "Bytes"),
        tests("DockerJSON", "DockerJSON", "Text", "Model", "Wire", "Bytes"),
        tests("Logging", "Logging", "Bytes"),
        tests("Chronicle", "TestSupport", "Chronicle", "Store", "Logging", "Model", "Wire", "Bytes"),
        tests("Diagnosis", "Diagnosis"),
        tests("Provisioning", "Provisioning", "Diagnosis", "Compose"),
        tests("Figures", "Figures", "Model", "Wire"),
        tests("conclave-web", "conclave-web", "Figures", "Text", "Model", "Wire"),
        tests("CommandLine", "CommandLine"),
        tests("Compose", "TestSupport", "Compose", "WireTools", "Model", "Wire", "Bytes"),
        tests(
            "conclave", "TestSupport", "Client", "DockerJSON", "conclave", "Compose", "Linux", "CommandLine", "Text",
            "Model", "Wire", "Bytes"),
        tests(
            "conclaved", "Logging", "Managing", "NodeAgent", "conclaved", "Node", "Storage", "CommandLine", "Primitives"
        ),
        tests("Linux", "TestSupport", "Linux", "Seams", "Model", "Wire", "Bytes"),
        tests(
            "Runners", "TestSupport", "Runners", "Linux", "Seams", "DockerJSON", "HTTP", "Text", "Primitives", "Model",
            "Wire", "Bytes"),
        tests(
            "Channels", "Custody", "Identity", "Link", "Linux", "Logging", "Model", "Primitives", "Sealing", "Seams",
            "Channels", "Wire", "Bytes"),
        tests(
            "NodeAgent", "TestSupport", "Channels", "Linux", "Model", "Node", "Runners", "Seams", "NodeAgent", "Wire",
            "Bytes"),
        tests(
            "Managing", "TestSupport", "ClientAPI", "Channels", "Custody", "Link", "Linux", "Logging", "Model", "Node",
            "Primitives", "Raft", "Relaying", "Sealing", "Seams", "Segments", "Storage", "Store", "Managing", "Wire",
            "Bytes"),
        tests(
            "Node", "TestSupport", "Channels", "Custody", "Linux", "Logging", "Managing", "Model", "Primitives", "Raft",
            "Sealing", "Seams", "Segments", "Store", "Simulator", "Disks", "Node", "Wire", "Bytes"),
        tests("Simulation", "TestSupport", "Simulator", "Raft", "Store", "Dispatching", "Model", "Wire", "Bytes"),
        tests(
            "Fuzz", "TestSupport", "Certificates", "Chronicle", "CommandLine", "Diagnosis", "Provisioning",
            "Conformance", "Adversaries", "ClientAPI", "Planning", "Dispatching", "Worker", "Runners",
            "Disks", "Link", "Identity", "Sealing", "Noise", "Raft", "Segments", "Store", "Storage", "Compose", "Text",
            "Primitives", "Compression", "Model", "Wire", "Bytes"),
        tests(
            "Integration", "TestSupport", "CommandLine", "client-example", "NetworkHosts", "WireTools", "Node",
            "Managing", "Storage",
            "Store", "Segments", "Link", "Identity", "Sealing", "Primitives", "Linux", "Seams", "Model", "Wire",
            "Bytes"),
    ]
)
