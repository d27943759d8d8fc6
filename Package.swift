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

/// Tests spend much of their time in these small modules, so a debug build optimises them too. Otherwise the tests of `Raft`
/// and `RaftLog` take three times as long.
let optimisedInTests: Set = ["Bytes", "Cryptography", "Wire", "Raft", "RaftLog", "SimulatedDisks", "Linearizability"]

/// Every byte passes through these modules, so a release optimises them for speed, which is SwiftPM's default.
let optimisedForSpeed = optimisedInTests.union([
    "Compression", "Link", "Masking", "Meanings", "Model", "Noise", "Sealing", "Text", "Transport",
])

/// A release optimises all other modules for size. `Sources/Manual/Contributors/Decisions.md` has the method of the figures.
let sizeFlags = [
    // With -O, a module takes 10 % longer to compile.
    "-Osize",
    // The optimiser's time grows faster than a function's size. Without this limit, a module takes 16 % longer.
    "-Xllvm", "-sil-inline-overall-caller-block-limit=40",
]

/// A release keeps the internal names of all modules but these, so that tests can import them with `@testable`. Every byte
/// passes through these, and their tests need only what they export.
let closedToTests: Set = ["Bytes", "Cryptography", "Masking", "Meanings", "Model", "Noise", "Sealing", "Text"]

/// Set by `Tools/build release --tests`, which links the tests to the modules that we ship. It changes none of those.
let isReleaseWithTests = Context.environment["CONCLAVE_RELEASE_TESTS"] == "1"

/// For code that only tests run in such a build. With its interface in a job of its own, a module takes 11 % longer.
let unoptimisedFlags = ["-Onone", "-no-emit-module-separately-wmo"]

/// What the target in the folder `path` is compiled with.
func settings(of name: String, in path: String) -> [SwiftSetting] {
    let isShipped = path.hasPrefix("Sources/") && !path.hasPrefix("Sources/Simulation/")
    var release = closedToTests.contains(name) ? [] : ["-enable-testing"]
    if isReleaseWithTests, !isShipped, !optimisedInTests.contains(name) {
        release += unoptimisedFlags
    } else if !optimisedForSpeed.contains(name) {
        release += sizeFlags
    }
    let debug = optimisedInTests.contains(name) ? ["-O", "-assert-config", "Debug"] : []
    return strict + [
        .unsafeFlags(release, .when(configuration: .release)), .unsafeFlags(debug, .when(configuration: .debug)),
    ]
}

/// The name of a target that is called after its folder.
func lastPart(of path: String) -> String { String(path.split(separator: "/").last!) }

/// A module, with the arrows that leave it. `arrows` holds these against `Sources/README.md` and against the imports.
func module(
    _ path: String, _ arrows: Target.Dependency..., named name: String? = nil, exclude: [String] = [],
    plugins: [Target.PluginUsage] = []
) -> Target {
    let name = name ?? lastPart(of: path)
    return .target(
        name: name, dependencies: arrows, path: path, exclude: exclude, swiftSettings: settings(of: name, in: path),
        plugins: plugins)
}

func program(_ path: String, _ arrows: Target.Dependency..., named name: String? = nil, resources: [Resource]? = nil)
    -> Target
{
    let name = name ?? lastPart(of: path)
    // Hosts have no Swift. The tests' program would inherit this flag, and the test library has no static form.
    let hasRuntimeInside = path.hasPrefix("Sources/Programs/") && !isReleaseWithTests
    let linking = hasRuntimeInside ? ["-static-stdlib", "-lswiftSynchronization"] : []
    return .executableTarget(
        name: name, dependencies: arrows, path: path, resources: resources,
        swiftSettings: settings(of: name, in: path),
        linkerSettings: [.unsafeFlags(linking, .when(configuration: .release))])
}

/// The tests of one module; `arrows` are what they need beside it.
func tests(_ name: String, _ arrows: Target.Dependency...) -> Target {
    .testTarget(
        name: "\(name)Tests", dependencies: arrows,
        exclude: data[name] ?? [],
        swiftSettings: strict + (isReleaseWithTests ? [.unsafeFlags(unoptimisedFlags)] : []))
}

/// What lies beside the tests and is not Swift.
let data = [
    "Raft": ["Transcripts"], "Compose": ["Stacks"], "WireTools": ["Golden", "Captures"],
    "Fuzz": ["Cases", "Oracle", "README.md"], "Storage": ["Vectors"], "Noise": ["Vectors"], "Runners": ["Vectors"],
    "Wire": ["Vectors/Protobuf"], "Integration": ["Releases", "Stacks"],
]

/// A library of Debian's, imported by the one module that owns it.
func library(_ name: String, pkgConfig: String, debian: String) -> Target {
    .systemLibrary(name: name, path: "Sources/Base/\(name)", pkgConfig: pkgConfig, providers: [.apt([debian])])
}

let targets: [Target] = [
    library("CSodium", pkgConfig: "libsodium", debian: "libsodium-dev"),
    library("CLZ4", pkgConfig: "liblz4", debian: "liblz4-dev"),
    library("CZlib", pkgConfig: "zlib", debian: "zlib1g-dev"),
    library("CUV", pkgConfig: "libuv", debian: "libuv1-dev"),
    library("CYAML", pkgConfig: "yaml-0.1", debian: "libyaml-dev"),
    library("CMicroHTTP", pkgConfig: "libmicrohttpd", debian: "libmicrohttpd-dev"),
    library("CCurl", pkgConfig: "libcurl", debian: "libcurl4-openssl-dev"),
    .target(name: "CLinux", path: "Sources/Base/CLinux", cSettings: [.define("_GNU_SOURCE")]),
    .target(name: "CSockets", path: "Sources/Base/CSockets", cSettings: [.define("_GNU_SOURCE")]),

    module("Sources/Base/Bytes"),
    module("Sources/Base/Text", "Bytes"),
    module("Sources/Base/Schedules", "Text"),
    module("Sources/Base/WebTokens", "Bytes", "Text"),
    module("Sources/Base/StoreAPIs", "Text"),
    module("Sources/Base/Logging", "Text"),
    module("Sources/Base/Compression", "Bytes", "CLZ4", "CZlib"),
    module("Sources/Base/CommandLine", "Bytes", "Text"),
    module("Sources/Base/HTTP", "Bytes"),
    module("Sources/Base/Cryptography", "Bytes", "CSodium"),
    module("Sources/Base/Certificates", "Bytes", "Cryptography", "Text"),

    module("Sources/Protocol/Wire", "Bytes"),
    module("Sources/Protocol/DomainNames"),
    module("Sources/Protocol/DriverContract", "DomainNames"),
    module("Sources/Protocol/Model", "Bytes", "DriverContract", "Wire"),
    module("Sources/Protocol/Meanings", "Bytes", "Model", "Wire"),
    module("Sources/Protocol/Masking", "Bytes", "Cryptography", "DriverContract", "Model", "Text"),
    module("Sources/Protocol/Noise", "Bytes", "Cryptography"),
    module("Sources/Protocol/Identity", "Bytes", "Cryptography", "Meanings", "Model", "Wire"),
    module("Sources/Protocol/Sealing", "Bytes", "Cryptography", "Meanings", "Model", "Noise", "Wire"),
    module("Sources/Protocol/Link", "Bytes", "Cryptography", "Identity", "Meanings", "Model", "Noise", "Wire"),

    module("Sources/Manager/Raft", "Bytes", "Model", "Wire"),
    module("Sources/Manager/RaftLog", "Bytes", "Compression", "Cryptography", "Model", "Wire"),
    module(
        "Sources/Manager/Storage", "Applying", "Bytes", "Compression", "Cryptography", "Model", "Queries", "Raft",
        "RaftLog", "Sealing", "Store", "Wire"),
    module(
        "Sources/Manager/Store", "Bytes", "Cryptography", "DriverContract", "Model", "Wire"),
    module("Sources/Manager/SharedRules", "Bytes", "DriverContract", "Model", "Store", "Text", "Wire"),
    module(
        "Sources/Manager/Applying", "Bytes", "Certificates", "DomainNames", "DriverContract", "Model", "SharedRules",
        "Store", "Text", "Wire"),
    module(
        "Sources/Manager/Queries", "Bytes", "Cryptography", "DriverContract", "Meanings", "Model", "Schedules",
        "SharedRules", "Store", "Text", "Wire"),
    module(
        "Sources/Manager/Admission", "Applying", "Bytes", "Meanings", "Model", "Queries", "Schedules", "SharedRules",
        "Store", "Text", "Wire"),
    module(
        "Sources/Manager/Reporting", "Bytes", "DriverContract", "Meanings", "Model", "Queries", "Schedules",
        "SharedRules", "Store", "Text", "Wire"),
    module("Sources/Manager/ManagerState", "Bytes", "Meanings", "Model", "Queries", "Store", "Wire"),
    module(
        "Sources/Manager/Planning", "Bytes", "Meanings", "Model", "Queries", "Schedules", "SharedRules", "Store", "Wire"
    ),
    module(
        "Sources/Manager/Rotating", "Bytes", "DriverContract", "Masking", "Meanings", "Model", "Queries", "SharedRules",
        "Store", "Text", "Wire"),
    module("Sources/Manager/Dispatching", "Bytes", "Meanings", "Model", "Queries", "SharedRules", "Store", "Wire"),
    module(
        "Sources/Manager/ClientAPI", "Admission", "Applying", "Bytes", "ManagerState", "Meanings", "Model", "Queries",
        "Reporting", "Schedules", "SharedRules", "Store", "Text", "Wire"),
    module(
        "Sources/Manager/Relaying", "Bytes", "ManagerState", "Masking", "Meanings", "Model", "Queries", "SharedRules",
        "Store", "Wire"),
    module(
        "Sources/Manager/Membership", "Admission", "Bytes", "Cryptography", "Identity", "KeyManagement", "ManagerState",
        "Meanings", "Model", "Queries", "Raft", "Sealing", "Store", "Wire"),
    module(
        "Sources/Manager/KeyManagement", "Bytes", "Certificates", "Cryptography", "Identity", "ManagerState",
        "Meanings", "Model", "Queries", "Sealing", "SharedRules", "Store", "Text", "Wire"),
    module("Sources/Manager/Audit", "Bytes", "Logging", "ManagerState", "Meanings", "Model", "Store", "Text", "Wire"),
    module(
        "Sources/Manager/Managing", "Admission", "Applying", "Audit", "Bytes", "ClientAPI", "Cryptography",
        "Dispatching", "DriverContract", "Identity", "KeyManagement", "Link", "Logging", "ManagerState", "Masking",
        "Meanings", "Membership", "Model", "Planning", "Platform", "Queries", "Raft", "RaftLog", "Relaying",
        "Reporting",
        "Rotating", "Schedules", "Sealing", "SharedRules", "Storage", "Store", "Text", "Transport", "Wire"),

    module("Sources/Agent/Worker", "Bytes", "Masking", "Meanings", "Model", "Text", "Wire"),
    module(
        "Sources/Agent/NodeAgent", "Bytes", "Certificates", "DockerJSON", "DomainNames", "Masking", "Meanings", "Model",
        "Platform", "Wire", "Worker"),
    module("Sources/Agent/Containers", "DockerJSON", "Meanings", "Model", "Text", "Wire"),
    module("Sources/Agent/UnnamedVolumes", "Bytes", "Containers", "Meanings", "Model", "Platform", "Text", "Wire"),
    module("Sources/Agent/VolumePlugin", "Meanings", "Model", "Text"),
    module("Sources/Agent/Consumers", "DockerJSON", "Meanings", "Model", "Text"),
    module("Sources/Agent/Gateways", "Meanings", "Model", "Wire"),
    module("Sources/Agent/NameService", "Bytes", "DomainNames"),
    module("Sources/Agent/Networking", "Bytes", "DomainNames", "Meanings", "Model", "NameService", "Text", "Wire"),

    module("Sources/Runners/HostAccess", "Bytes", "Platform", "Text"),
    module(
        "Sources/Runners/TaskHelper", "HostAccess", "Model", "Platform", exclude: ["Helper"], plugins: ["EmbedHelper"]),
    module("Sources/Runners/SecretFiles", "Bytes", "HostAccess", "Meanings", "Model", "Platform"),
    module(
        "Sources/Runners/Supervision", "Bytes", "Containers", "DockerJSON", "HTTP", "HostAccess", "Masking",
        "Meanings", "Model",
        "Platform", "SecretFiles", "TaskHelper", "Text", "Wire"),
    module(
        "Sources/Runners/ProcessRunning", "Bytes", "Containers", "HostAccess", "Meanings", "Model", "Platform",
        "SecretFiles", "Supervision", "TaskHelper", "Text"),
    module(
        "Sources/Runners/ContainerRunning", "Bytes", "Containers", "Cryptography", "DockerJSON", "Gateways", "HTTP",
        "HostAccess", "Meanings", "Model", "Networking", "Platform", "SecretFiles", "Supervision", "TaskHelper", "Text",
        "UnnamedVolumes", "Wire"),
    module(
        "Sources/Runners/GatewayRunning", "Bytes", "ContainerRunning", "Containers", "DockerJSON", "Gateways", "HTTP",
        "HostAccess", "Meanings", "Model", "Platform", "Supervision", "TaskHelper", "Text", "Wire"),
    module(
        "Sources/Runners/GrantRunning", "Bytes", "Consumers", "ContainerRunning", "Containers", "Cryptography", "HTTP",
        "HostAccess", "Meanings", "Model", "Platform", "SecretFiles", "Supervision", "Text"),
    module(
        "Sources/Runners/HostNetworking", "Bytes", "ContainerRunning", "Cryptography", "DockerJSON", "HTTP",
        "HostAccess", "Meanings", "Model", "NameService", "Networking", "Platform", "Supervision", "Text", "Wire"),
    module(
        "Sources/Runners/HookRunning", "Bytes", "DockerJSON", "DriverContract", "HostAccess", "HostNetworking",
        "Masking", "Model", "Platform", "TaskHelper", "Text", "Wire"),

    module("Sources/Host/Platform", "Bytes", "Cryptography", "DriverContract", "Meanings", "Model", "Wire"),
    module("Sources/Host/Linux", "Bytes", "CLinux", "CUV", "Cryptography", "Meanings", "Model", "Platform", "Wire"),
    module("Sources/Host/HTTPServing", "Bytes", "CMicroHTTP", "Linux", "Platform"),
    module(
        "Sources/Host/Transport", "Bytes", "Cryptography", "Identity", "Link", "Logging", "Meanings", "Model",
        "Platform", "Sealing", "Wire"),
    module(
        "Sources/Host/Node", "Admission", "Applying", "Bytes", "ClientAPI", "Cryptography", "Dispatching", "Identity",
        "KeyManagement", "Link", "Logging", "ManagerState", "Managing", "Meanings", "Membership", "Model", "NodeAgent",
        "Platform", "Queries", "Raft", "RaftLog", "Relaying", "Sealing", "SharedRules", "Storage", "Store", "Transport",
        "Wire", "Worker"),

    module(
        "Sources/Clients/Client", "Bytes", "Cryptography", "Identity", "Link", "Linux", "Meanings", "Model", "Platform",
        "Wire",
        exclude: ["README.md"]),
    module("Sources/Clients/Compose", "Bytes", "CYAML", "DriverContract", "Meanings", "Model", "Text", "Wire"),
    module("Sources/Clients/DockerJSON", "Bytes", "Meanings", "Model", "Text", "Wire"),
    module(
        "Sources/Clients/DockerSpecs", "Bytes", "Compose", "DockerJSON", "Meanings", "Model", "Registries", "Text",
        "Wire"),
    module(
        "Sources/Clients/DockerAPI", "Bytes", "DockerJSON", "DockerSpecs", "HTTP", "Meanings", "Model", "Registries",
        "Text", "Wire"),
    module("Sources/Clients/Registries", "Bytes", "DockerJSON", "HTTP", "Meanings", "Model", "Text", "Wire"),
    module("Sources/Clients/CurlProgram", "HTTP", "Linux", "Model", "Platform"),
    module(
        "Sources/Clients/SwarmMove", "DockerJSON", "DockerSpecs", "Meanings", "Model", "Queries", "SharedRules",
        "Store", "Text", "Wire"),
    module("Sources/Clients/Causes", "DockerJSON", "Meanings", "Model", "Text", "Wire"),
    module("Sources/Clients/Metrics", "DockerJSON", "Meanings", "Model"),
    module("Sources/Clients/HostChecks", "Text"),
    module("Sources/Clients/Provisioning", "Compose", "HostChecks", "Meanings", "Model", "Text"),

    program(
        "Sources/Programs/conclave", "Admission", "Audit", "Bytes", "Causes", "Client", "CommandLine", "Compose",
        "Cryptography", "CurlProgram", "DockerJSON", "DriverContract", "HTTP", "HostAccess", "HostChecks", "Identity",
        "Linux", "Meanings", "Model", "Platform", "Provisioning", "Queries", "Registries", "Sealing", "SecretFiles",
        "SharedRules", "Storage", "Store", "SwarmMove", "TaskHelper", "Text", "WebTokens", "Wire"),
    program(
        "Sources/Programs/conclaved", "Bytes", "CommandLine", "ContainerRunning", "Cryptography", "GatewayRunning",
        "GrantRunning", "HookRunning", "HostAccess", "HostChecks", "HostNetworking", "Linux", "Logging", "Managing",
        "Meanings", "Model", "Node", "NodeAgent", "Platform", "ProcessRunning", "RaftLog", "SecretFiles", "Storage",
        "Supervision", "Text"),
    program(
        "Sources/Programs/conclave-driver", "Bytes", "CCurl", "Certificates", "CommandLine", "Cryptography",
        "DockerJSON", "DomainNames", "DriverContract", "HTTP", "HostChecks", "Meanings", "Model", "Registries",
        "StoreAPIs", "Text", "WebTokens"),
    program(
        "Sources/Programs/conclave-gateway", "Bytes", "Client", "CommandLine", "CurlProgram", "DockerAPI", "DockerJSON",
        "HTTP", "HTTPServing", "Linux", "Meanings", "Model", "Platform", "Registries", "Text", "Wire"),
    program("Sources/Programs/conclave-net", "CSockets", "CommandLine", "NameService"),
    program(
        "Sources/Programs/conclave-volumes", "Bytes", "Client", "CommandLine", "HTTPServing", "Linux", "Meanings",
        "Model", "Platform", "Text", "VolumePlugin", "Wire"),
    program(
        "Sources/Programs/conclave-web", "Bytes", "Causes", "Client", "CommandLine", "Compose", "Cryptography",
        "DockerJSON", "HTTPServing", "Linux", "Meanings", "Metrics", "Model", "Platform", "Text", "Wire",
        resources: ["html", "css", "js"].map { .embedInCode("Page/page.\($0)") }),

    module(
        "Sources/Simulation/Simulator", "Admission", "Adversaries", "Applying", "Bytes", "Client", "Containers",
        "Cryptography", "Dispatching", "DockerJSON", "DriverContract", "Identity", "Linearizability", "Logging",
        "Managing", "Masking", "Meanings", "Model", "NameService", "Networking", "Node", "NodeAgent", "Planning",
        "Platform",
        "Queries", "Raft", "RaftLog", "Rotating", "Sealing", "SharedRules", "SimulatedDisks", "Storage", "Store",
        "Text", "UnnamedVolumes", "Wire", "Worker"),
    module("Sources/Simulation/SimulatedDisks", "Bytes", "RaftLog"),
    module("Sources/Simulation/Linearizability"),
    module("Sources/Simulation/Adversaries", "Bytes", "Meanings", "Model", "Wire"),

    module("Tools/Support/DaemonTools", "Linux", "Model", "Platform", "Wire"),
    program(
        "Tools/Benchmarks/bench", "Bytes", "Client", "ContainerRunning", "Containers", "Cryptography", "DaemonTools",
        "HTTP", "Identity", "Link", "Linux", "Logging", "Meanings", "Membership", "Model", "Platform", "Sealing",
        "Text", "Transport", "Wire", "Worker"),
    program("Tools/Checks/arrows"),
    module("Tools/Checks/expectations/Library", named: "Expectations"),
    program("Tools/Checks/expectations/Program", "Expectations", named: "expectations"),
    module("Tools/Faults/mutants/Library", named: "Mutants"),
    program("Tools/Faults/mutants/Program", "Mutants", named: "mutants"),
    program("Tools/Faults/simulate", "Model", "Simulator"),
    program(
        "Tools/Faults/torture", "Bytes", "Client", "DaemonTools", "Linearizability", "Linux", "Model", "Platform",
        "TestSupport", "Wire"),
    module(
        "Tools/Protocol/WireTools", "Bytes", "Identity", "Link", "Meanings", "Model", "Noise", "Raft", "RaftLog",
        "Sealing", "Store", "Wire"),
    program("Tools/Protocol/wire", "Bytes", "CommandLine", "Model", "WireTools"),
    .plugin(name: "EmbedHelper", capability: .buildTool(), path: "Tools/Support/EmbedHelper"),

    module("Tests/Conformance", "Bytes", "Wire"),
    module("Tests/TestSupport", "Applying", "Bytes", "ManagerState", "Meanings", "Model", "Queries", "Store", "Wire"),
    module("Tests/TestTraits"),
    module(
        "Tests/MembershipSupport", "Bytes", "Cryptography", "Identity", "KeyManagement", "Meanings", "Membership",
        "Model", "Sealing", "Store", "TestSupport", "Wire"),
    module("Tests/StoreSupport", "Applying", "Bytes", "Model", "Queries", "Store", "TestSupport", "Wire"),
    module(
        "Tests/PlanningSupport", "Admission", "Applying", "Bytes", "Dispatching", "DriverContract", "Meanings", "Model",
        "Planning", "Queries", "Reporting", "Rotating", "SharedRules", "Store", "Wire"),
    module(
        "Tests/RequestSupport", "Bytes", "ClientAPI", "Meanings", "Model", "Reporting", "Schedules", "Store",
        "TestSupport", "Wire"),
    program("Tests/conformance-testee", "Conformance", "Wire", "Bytes"),
    // With the compiler's default settings, as in a user's package.
    .executableTarget(name: "client-example", dependencies: ["Client", "Model"], path: "Tests/client-example"),

    tests(
        "Admission", "Admission", "Applying", "Bytes", "Meanings", "Model", "Queries", "Reporting", "SharedRules",
        "Store", "StoreSupport", "TestSupport", "Wire"),
    tests(
        "Applying", "Admission", "Applying", "Bytes", "ClientAPI", "Meanings", "Model", "PlanningSupport", "Queries",
        "Reporting", "RequestSupport", "Schedules", "SharedRules", "Store", "StoreSupport", "TestSupport", "Text",
        "Wire"),
    tests("Audit", "Audit", "Bytes", "Logging", "Model", "Store", "TestSupport", "Wire"),
    tests("Bytes", "Bytes"),
    tests("Causes", "Causes", "Model", "Wire"),
    tests("Certificates", "Bytes", "Certificates", "TestSupport"),
    tests(
        "ClientAPI", "Admission", "Applying", "Bytes", "ClientAPI", "DriverContract", "ManagerState", "Meanings",
        "Model", "Queries", "Reporting", "RequestSupport", "Rotating", "SharedRules", "Store", "TestSupport", "Text",
        "Wire"),
    tests("CommandLine", "CommandLine"),
    tests("Compose", "Bytes", "Compose", "Meanings", "Model", "TestSupport", "Text", "Wire", "WireTools"),
    tests("Compression", "Bytes", "Compression"),
    tests("Consumers", "Bytes", "Consumers", "Meanings", "Model", "Text"),
    tests("Containers", "Bytes", "Containers", "Meanings", "Model", "TestSupport", "Text", "Wire"),
    tests("Cryptography", "Bytes", "Cryptography", "TestSupport"),
    tests("Dispatching", "Bytes", "Dispatching", "Meanings", "Model", "Queries", "Store", "TestSupport", "Wire"),
    tests("DockerJSON", "Bytes", "DockerJSON", "Meanings", "Model", "Text", "Wire"),
    tests("DockerAPI", "Bytes", "DockerAPI", "Meanings", "Model", "Text", "Wire"),
    tests("DockerSpecs", "Bytes", "DockerSpecs", "Meanings", "Model", "TestSupport", "Text", "Wire"),
    tests("DriverContract", "DriverContract"),
    tests("Expectations", "Expectations"),
    tests("StoreAPIs", "StoreAPIs", "Text"),
    tests("SwarmMove", "Compose", "Model", "SwarmMove", "Text", "Wire"),
    tests(
        "Fuzz", "Admission", "Adversaries", "Applying", "Audit", "Bytes", "Certificates", "ClientAPI", "CommandLine",
        "Compose", "Compression", "Conformance", "Consumers", "ContainerRunning", "Cryptography", "Dispatching",
        "DockerAPI", "DockerJSON", "DockerSpecs", "HTTP", "HostAccess", "HostChecks", "Identity", "Link", "Masking",
        "Meanings", "Model", "NameService", "Networking", "Noise", "Planning", "Provisioning", "Queries", "Raft",
        "RaftLog", "Rotating", "Schedules", "Sealing", "SimulatedDisks", "Storage", "Store", "StoreAPIs", "Supervision",
        "SwarmMove", "TestSupport", "Text", "UnnamedVolumes", "VolumePlugin", "WebTokens", "Wire", "Worker"),
    tests("Gateways", "Gateways", "Meanings", "Model", "Wire"),
    tests("HTTP", "Bytes", "HTTP", "TestSupport"),
    tests("HTTPServing", "HTTPServing", "Linux", "Model", "Platform", "TestSupport"),
    tests("HostChecks", "HostChecks", "Text"),
    tests("Identity", "Bytes", "Cryptography", "Identity", "Model", "Wire"),
    tests(
        "Integration", "Applying", "Bytes", "Client", "CommandLine", "Compose", "Cryptography", "DaemonTools",
        "Identity", "Link", "Linux", "Managing", "Meanings", "Model", "Node", "Platform", "RaftLog", "Sealing",
        "SharedRules", "Storage", "Store", "TestSupport", "TestTraits", "Text", "Wire", "WireTools", "client-example",
        "conclave", "conclave-driver", "conclave-gateway", "conclave-net", "conclave-volumes", "conclave-web",
        "conclaved", "wire"),
    tests(
        "KeyManagement", "Applying", "Bytes", "Cryptography", "Identity", "KeyManagement", "Meanings", "Membership",
        "MembershipSupport", "Model", "Sealing", "Store", "TestSupport", "Wire"),
    tests("Linearizability", "Bytes", "Linearizability"),
    tests(
        "Link", "Bytes", "Cryptography", "Identity", "KeyManagement", "Link", "Meanings", "Membership", "Model",
        "Noise", "Sealing", "TestSupport", "TestTraits", "Wire"),
    tests("Linux", "Bytes", "Linux", "Model", "Platform", "TestSupport", "TestTraits"),
    tests("Logging", "Bytes", "Logging"),
    tests(
        "Managing", "Bytes", "ClientAPI", "Cryptography", "Link", "Linux", "Logging", "Managing", "Meanings",
        "Membership", "Model", "Node", "Platform", "Raft", "RaftLog", "Relaying", "Sealing", "Storage", "Store",
        "TestSupport", "Transport", "Wire"),
    tests(
        "Membership", "Admission", "Bytes", "Cryptography", "Identity", "KeyManagement", "Meanings", "Membership",
        "MembershipSupport", "Model", "Queries", "Raft", "Sealing", "Store", "TestSupport", "Wire"),
    tests("Meanings", "Bytes", "Meanings", "Model", "RequestSupport", "Wire"),
    tests("Metrics", "Metrics", "Model", "Wire"),
    tests("Model", "Bytes", "Meanings", "Model", "TestSupport", "TestTraits", "Wire", "WireTools"),
    tests("Mutants", "Mutants", "TestSupport"),
    tests("Networking", "Bytes", "Meanings", "Model", "NameService", "Networking", "TestSupport", "Text", "Wire"),
    tests("DomainNames", "DomainNames"),
    tests("NameService", "Bytes", "NameService"),
    tests(
        "NodeAgent", "Bytes", "HostAccess", "Linux", "Meanings", "Model", "Node", "NodeAgent", "Platform",
        "ProcessRunning", "SecretFiles", "TestSupport", "Transport", "Wire", "Worker"),
    tests(
        "Node", "Bytes", "Cryptography", "KeyManagement", "Linux", "Logging", "Managing", "Meanings", "Membership",
        "Model", "Node", "Platform", "Raft", "RaftLog", "Sealing", "SimulatedDisks", "Simulator", "Store",
        "TestSupport", "TestTraits", "Transport", "Wire"),
    tests("Noise", "Bytes", "Cryptography", "Noise", "TestSupport"),
    tests(
        "Planning", "Applying", "Bytes", "Meanings", "Model", "Planning", "PlanningSupport", "Queries", "Reporting",
        "SharedRules", "Store", "TestSupport", "Wire"),
    tests("Provisioning", "Compose", "HostChecks", "Provisioning"),
    tests(
        "Queries", "Bytes", "Meanings", "Model", "PlanningSupport", "Queries", "Rotating", "Store", "StoreSupport",
        "Wire"),
    tests("RaftLog", "Bytes", "Cryptography", "Model", "RaftLog", "SimulatedDisks", "TestSupport", "Wire"),
    tests("Raft", "Bytes", "Model", "Raft", "TestSupport", "Wire"),
    tests(
        "Reference", "ClientAPI", "CommandLine", "Compose", "DockerAPI", "DockerSpecs", "DriverContract", "HTTPServing",
        "Meanings", "Metrics", "Model", "Planning", "Raft", "SharedRules", "Store", "TestSupport", "Text", "Wire",
        "conclave", "conclave-driver", "conclave-gateway", "conclave-net", "conclave-volumes", "conclave-web",
        "conclaved"),
    tests("WebTokens", "Bytes", "Text", "WebTokens"),
    tests("Masking", "Bytes", "Masking", "Model", "TestSupport"),
    tests("Relaying", "Bytes", "Meanings", "Model", "Relaying", "Store", "TestSupport", "Wire"),
    tests("Replay", "Applying", "Bytes", "Linux", "Model", "Node", "Store", "TestSupport", "TestTraits", "Wire"),
    tests(
        "Runners", "Bytes", "ContainerRunning", "Containers", "Cryptography", "DockerJSON", "HTTP", "HostAccess",
        "HostNetworking", "Linux", "Masking", "Meanings", "Model", "Networking", "Platform", "ProcessRunning",
        "SecretFiles",
        "Supervision", "TaskHelper", "TestSupport", "TestTraits", "Text", "UnnamedVolumes", "Wire"),
    tests(
        "Reporting", "Admission", "Applying", "Bytes", "ClientAPI", "DriverContract", "Meanings", "Model", "Planning",
        "PlanningSupport", "Queries", "Reporting", "RequestSupport", "Rotating", "SharedRules", "Store", "StoreSupport",
        "TestSupport", "Text", "Wire"),
    tests(
        "Rotating", "Admission", "Applying", "Bytes", "DriverContract", "Meanings", "Model", "Planning",
        "PlanningSupport", "Queries", "Reporting", "Rotating", "SharedRules", "Store", "Wire"),
    tests("Schedules", "Bytes", "Schedules", "TestSupport", "Text"),
    tests("Sealing", "Bytes", "Cryptography", "Model", "Sealing", "Wire"),
    tests(
        "Simulation", "Applying", "Bytes", "Dispatching", "Model", "Raft", "Simulator", "Store", "TestSupport", "Wire"),
    tests(
        "Storage", "Applying", "Bytes", "Cryptography", "Model", "Queries", "Raft", "RaftLog", "Sealing",
        "SimulatedDisks", "Storage", "Store", "TestSupport", "Wire"),
    tests(
        "Store", "Applying", "Bytes", "Meanings", "Model", "Reporting", "Store", "StoreSupport", "TestSupport", "Wire"),
    tests(
        "SharedRules", "Bytes", "ClientAPI", "Meanings", "Model", "Queries", "Reporting", "RequestSupport",
        "SharedRules", "Store", "StoreSupport", "TestSupport", "Wire"),
    tests("Text", "Bytes", "Text"),
    tests(
        "Transport", "Bytes", "Cryptography", "Identity", "KeyManagement", "Link", "Linux", "Logging", "Meanings",
        "Membership", "Model", "Platform", "Sealing", "TestSupport", "Transport", "Wire"),
    tests("VolumePlugin", "Model", "Text", "VolumePlugin"),
    tests("Wire", "Bytes", "Conformance", "TestSupport", "Wire", "conformance-testee"),
    tests("WireTools", "Meanings", "wire", "Bytes", "Model", "TestSupport", "TestTraits", "Wire", "WireTools"),
    tests("Worker", "Bytes", "Masking", "Meanings", "Model", "TestSupport", "Wire", "Worker"),
    tests("conclave-web", "Meanings", "Metrics", "Model", "Text", "Wire", "conclave-web"),
    tests(
        "conclave", "Bytes", "Client", "CommandLine", "Compose", "CurlProgram", "DockerJSON", "HTTP", "Linux",
        "Meanings", "Model", "Registries", "TestSupport", "Text", "Wire", "conclave"),
    tests(
        "conclaved", "CommandLine", "Cryptography", "Logging", "Managing", "Model", "Node", "NodeAgent", "Storage",
        "conclaved"),
]

let package = Package(
    name: "conclave",
    products: [
        .executable(name: "conclave", targets: ["conclave"]),
        .executable(name: "conclaved", targets: ["conclaved"]),
        .executable(name: "conclave-driver", targets: ["conclave-driver"]),
        .executable(name: "conclave-gateway", targets: ["conclave-gateway"]),
        .executable(name: "conclave-net", targets: ["conclave-net"]),
        .executable(name: "conclave-volumes", targets: ["conclave-volumes"]),
        .executable(name: "conclave-web", targets: ["conclave-web"]),
        // For clients, and for programs beside this package: the messages and their codec.
        .library(name: "ConclaveMessages", targets: ["Raft", "Meanings", "Model", "Wire", "Bytes"]),
        // For programs that use a cluster; `Sources/Clients/Client/README.md` has one.
        .library(name: "ConclaveClient", targets: ["Client", "Meanings", "Model"]),
    ],
    targets: targets
)

// `CONCLAVE_TARGETS=A,B` keeps only these targets and what they import. SwiftPM links all tests into one program, and
// builds either one product or everything; this is how the scripts build one module's tests, or three programs at once.
if let wanted = Context.environment["CONCLAVE_TARGETS"], !wanted.isEmpty {
    var kept: Set<String> = ["EmbedHelper"]
    var pending = wanted.split(separator: ",").map(String.init)
    while let name = pending.popLast() {
        guard kept.insert(name).inserted else { continue }
        guard let target = targets.first(where: { $0.name == name }) else {
            fatalError("CONCLAVE_TARGETS names \(name), which is no target")
        }
        for case .byNameItem(let arrow, _) in target.dependencies { pending.append(arrow) }
    }
    package.targets.removeAll { !kept.contains($0.name) }
    package.products.removeAll { !kept.contains($0.name) }
}
