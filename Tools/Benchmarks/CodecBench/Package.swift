// swift-tools-version: 6.3
import PackageDescription

/// Compares our codec with libprotobuf's C++. A separate package, so that nothing else needs libprotobuf; `Tools/bench
/// codec` builds it, with the code that protoc generates from `proto/` in the scratch folder.
let package = Package(
    name: "codec-bench",
    dependencies: [.package(name: "conclave", path: "../../..")],
    targets: [
        .target(
            name: "CProtobuf", path: "CProtobuf", cxxSettings: [.define("NDEBUG")],
            linkerSettings: [.linkedLibrary("protobuf")]),
        .executableTarget(
            name: "codec-bench",
            dependencies: ["CProtobuf", .product(name: "ConclaveMessages", package: "conclave")],
            path: "Sources",
            swiftSettings: [.swiftLanguageMode(.v6), .strictMemorySafety(), .treatAllWarnings(as: .error)]),
    ],
    cxxLanguageStandard: .cxx17
)
