// swift-tools-version: 6.2
import PackageDescription

/// Errors only in CI: a newer compiler or dependency may bring new warnings, which must not break a user's build.
let warnings: [SwiftSetting] = Context.environment["JOBBOARD_STRICT"] == nil ? [] : [.treatAllWarnings(as: .error)]
let features = ["ExistentialAny", "InternalImportsByDefault", "MemberImportVisibility", "NonisolatedNonsendingByDefault"]
/// What every target is held to: Swift 6 rules and explicit imports.
let rules: [SwiftSetting] = [.swiftLanguageMode(.v6)] + warnings + features.map { .enableUpcomingFeature($0) }

let deque = Target.Dependency.product(name: "DequeModule", package: "swift-collections")
let heap = Target.Dependency.product(name: "HeapModule", package: "swift-collections")
let ordered = Target.Dependency.product(name: "OrderedCollections", package: "swift-collections")
let crypto = Target.Dependency.product(name: "Crypto", package: "swift-crypto")
let nio: [Target.Dependency] = [
    .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
    .product(name: "NIOCore", package: "swift-nio"),
    .product(name: "NIOPosix", package: "swift-nio"),
]
let embedded = Target.Dependency.product(name: "NIOEmbedded", package: "swift-nio")
let http1 = Target.Dependency.product(name: "NIOHTTP1", package: "swift-nio")
let tls: [Target.Dependency] = [
    .product(name: "NIOSSL", package: "swift-nio-ssl"), .product(name: "NIOTLS", package: "swift-nio"),
]
let certificates: [Target.Dependency] = [
    .product(name: "X509", package: "swift-certificates"), .product(name: "SwiftASN1", package: "swift-asn1"),
]
let histogram = Target.Dependency.product(name: "Histogram", package: "hdrhistogram-swift")
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let metrics = Target.Dependency.product(name: "Metrics", package: "swift-metrics")
let testMetrics = Target.Dependency.product(name: "MetricsTestKit", package: "swift-metrics")
let lifecycle = Target.Dependency.product(name: "ServiceLifecycle", package: "swift-service-lifecycle")
let signals = Target.Dependency.product(name: "UnixSignals", package: "swift-service-lifecycle")
let argumentParser = Target.Dependency.product(name: "ArgumentParser", package: "swift-argument-parser")

/// What a client needs of the core: values and their encoding, without the state machine and Raft.
let values: [Target.Dependency] = ["BoardRules", "Primitives", "WireFormat"]
/// The whole core, which is a node without I/O.
let engine = values + ["BoardState", "Consensus", "NodeEngine", "PeerProtocol"]
/// A node with its disk.
let node = engine + ["EventLog", "NodeStorage"]

func module(_ name: String, _ dependencies: [Target.Dependency] = []) -> Target {
    .target(name: name, dependencies: dependencies, swiftSettings: rules)
}

func program(_ name: String, _ dependencies: [Target.Dependency]) -> Target {
    .executableTarget(name: name, dependencies: dependencies, swiftSettings: rules)
}

func tests(_ name: String, _ dependencies: [Target.Dependency] = [], exclude: [String] = []) -> Target {
    .testTarget(name: name, dependencies: dependencies + ["TestSupport"], exclude: exclude, swiftSettings: rules)
}

/// Places targets in a folder of `Sources`.
func layer(_ folder: String, _ targets: Target...) -> [Target] {
    for target in targets { target.path = "Sources/\(folder)/\(target.name)" }
    return targets
}

let collections = Package.Dependency.package(url: "https://github.com/apple/swift-collections", from: "1.1.0")
// The libraries don't use it. The programs need at least version 4, whose keys are `Sendable`.
let cryptography = Package.Dependency.package(url: "https://github.com/apple/swift-crypto", "3.12.0"..<"6.0.0")

var package = Package(
    name: "jobboard",
    // For the libraries; the programs need Linux.
    platforms: [.macOS(.v15)],
    products: [
        .executable(name: "jobboard", targets: ["JobboardCLI"]),
        .executable(name: "jobboard-lab", targets: ["JobboardLab"]),
        .library(name: "Jobboard", targets: ["Jobboard"]),
        .library(name: "JobboardTLS", targets: ["JobboardTLS"]),
        .library(name: "JobboardTesting", targets: ["JobboardTesting"]),
    ],
    // SwiftPM applies all these ranges to an app that uses the library, so each starts at the first version with the API that we
    // call. Our scripts build with the versions in Deploy/tested-versions.txt.
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.1"),
        .package(url: "https://github.com/apple/swift-asn1", from: "1.1.0"),
        .package(url: "https://github.com/apple/swift-certificates", from: "1.8.0"),
        collections,
        cryptography,
        .package(url: "https://github.com/apple/swift-log", from: "1.11.0"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.7.0"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.100.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.36.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.7.0"),
        .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift", from: "0.2.0"),
    ]
)

// No I/O, clock or system randomness, so that the simulator can run it. ARCHITECTURE.md describes each target.
package.targets += layer(
    "Core",
    module("Primitives"),
    module("BoardRules"),
    module("WireFormat", ["BoardRules", "Primitives"]),
    module("BoardState", ["BoardRules", "Primitives", deque]),
    module("Consensus", ["Primitives", deque]),
    module("PeerProtocol", ["Consensus", "WireFormat"]),
    module("NodeEngine", values + ["BoardState", "Consensus", "PeerProtocol", deque, ordered]))

package.targets += layer(
    "Client",
    module("Transport", ["Primitives", "WireFormat"] + nio),
    module("TransportTLS", values + ["Transport", embedded] + tls + nio),
    module("Jobboard", values + ["Transport", logging, metrics, lifecycle, deque] + nio),
    module("JobboardTLS", ["BoardRules", "Jobboard", "Transport", "TransportTLS", "WireFormat"]),
    module("JobboardTesting", engine + ["Jobboard", heap]))

package.targets += layer(
    "Node",
    .systemLibrary(name: "CLZ4", pkgConfig: "liblz4", providers: [.apt(["liblz4-dev"])]),
    module("EventLog", ["CLZ4", "Consensus", crypto]),
    module("NodeStorage", engine + ["EventLog"]),
    .systemLibrary(name: "CMalloc"),
    module("NodeServer", node + ["CMalloc", "Transport", "TransportTLS", crypto, logging, lifecycle, deque] + nio),
    // The console's files, as they are served. Changing one rebuilds this target.
    .target(name: "CConsole", exclude: ["Files", "ThirdParty.md"]),
    module("HTTPGateway", values + ["CConsole", "Jobboard", "Transport", "TransportTLS", logging, lifecycle, deque, http1] + nio))

package.targets += layer(
    "Programs",
    .target(name: "CProcess"),
    module("CertificateIssuing", ["Transport", "TransportTLS", crypto] + certificates + nio),
    module("DataUpgrade", node + [crypto, deque, heap]),
    module(
        "CommandSupport",
        node + ["CProcess", "Jobboard", "JobboardTLS", "NodeServer", logging, signals, argumentParser, histogram] + nio),
    module(
        "ProcessHarness", ["CertificateIssuing", "CommandSupport", "Jobboard", "NodeServer", "TransportTLS", "WireFormat"] + nio),
    program(
        "JobboardCLI",
        node + ["CProcess", "CommandSupport", "HTTPGateway", "Jobboard", "NodeServer", "ProcessHarness"]
            + ["CertificateIssuing", "DataUpgrade", "Transport", "TransportTLS", logging, lifecycle, signals, argumentParser]
            + nio))

package.targets += layer(
    "Lab",
    module("DiskSimulation", ["EventLog"]),
    module("Simulation", node + ["DiskSimulation", heap]),
    program(
        "JobboardLab",
        node + ["CommandSupport", "Jobboard", "NodeServer", "ProcessHarness", "Simulation", "Transport", "TransportTLS"]
            + [argumentParser, embedded, http1, logging, lifecycle, signals] + nio))

package.targets += [
    // The README's program, so that it stays correct; outside the repository it is a package of its own.
    .executableTarget(
        name: "HelloJobboard", dependencies: ["Jobboard"], path: "Examples/HelloJobboard/Sources/HelloJobboard",
        packageAccess: false, swiftSettings: rules),
    // The snippets of the library's documentation, for the same reason.
    .target(name: "DocumentationSnippets", dependencies: ["Jobboard"], path: "Examples/Thumbnails/Sources/Thumbnails"),
    .target(
        name: "SubscriptionExample", dependencies: ["Jobboard"], path: "Examples/Subscription",
        exclude: ["README.md", "billing.py", "subscription.py", "test_subscription.py"], sources: ["Subscription.swift"],
        packageAccess: false, swiftSettings: rules),
    // Every decoder as a fuzz target; tests replay what is in Tests/Fuzz/Corpus.
    .target(
        name: "FuzzTargets", dependencies: node + ["DiskSimulation", "HTTPGateway", "NodeServer", "Simulation", crypto],
        path: "Tests/Fuzz/Targets", swiftSettings: rules),
]

package.targets += [
    tests("BoardRulesTests", engine),
    tests("ConsensusTests", ["Consensus"], exclude: ["Scenarios"]),
    tests("WireFormatTests", engine + ["FuzzTargets"]),
    tests("NodeEngineTests", node + ["DiskSimulation"]),
    tests("EventLogTests", ["Consensus", "DiskSimulation", "EventLog"]),
    tests("NodeStorageTests", node + ["DiskSimulation"]),
    tests("SimulationTests", node + ["DiskSimulation", "Simulation"]),
    tests("FuzzTests", node + ["DiskSimulation", "FuzzTargets"]),
    tests("TidyTests", exclude: ["Exceptions"]),
    tests(
        "JobboardTests",
        values + ["Jobboard", "JobboardTesting", "SubscriptionExample", "Transport", logging, lifecycle, metrics, testMetrics]
            + nio),
    tests(
        "HTTPGatewayTests",
        node + ["FuzzTargets", "HTTPGateway", "NodeServer", "ProcessHarness", crypto, logging, lifecycle, http1] + nio),
    tests("NodeServerTests", node + ["DiskSimulation", "NodeServer", "Transport", crypto, logging, embedded] + nio),
    tests("TransportTLSTests", ["CertificateIssuing", "Transport", "TransportTLS", "WireFormat", embedded] + nio),
    tests("CommandSupportTests", node + ["CommandSupport", "DiskSimulation", logging]),
    tests(
        "JobboardCLITests",
        node + ["CProcess", "CommandSupport", "DiskSimulation", "HTTPGateway", "Jobboard", "JobboardCLI", "NodeServer"]
            + [logging, argumentParser]),
    tests("JobboardLabTests", ["BoardRules", "CommandSupport", "JobboardLab", "Simulation", argumentParser, http1] + nio),
    tests(
        "ClusterTests",
        ["CommandSupport", "JobboardCLI", "JobboardLab", "Jobboard", "JobboardTesting", "ProcessHarness", "WireFormat"]
            + ["CleanStart", "ManualTabs"] + nio),
    // All tests are one executable, so linking it once is enough.
    .target(name: "CleanStart", path: "Tests/CleanStart"),
    .target(name: "TestSupport", path: "Tests/TestSupport", swiftSettings: rules),
    // The Swift tabs of the manual, which Tests/ManualTests runs. It is built with ClusterTests, like the other programs.
    .executableTarget(
        name: "ManualTabs", dependencies: ["Jobboard"], path: "Tests/ManualTests/programs/swift", packageAccess: false,
        swiftSettings: rules),
]

/// The simulator and everything below it.
let simulator = [
    "Primitives", "BoardRules", "WireFormat", "BoardState", "Consensus", "PeerProtocol", "NodeEngine", "EventLog", "NodeStorage",
    "DiskSimulation", "Simulation",
]

// For `Scripts/build --tests TARGET...`. All tests are one executable, so only the manifest can leave some out.
if let tested = Context.environment["JOBBOARD_TESTS"]?.split(separator: " ") {
    package.targets.removeAll { $0.type == .test && !tested.contains($0.name[...]) }
}

// Debug builds optimise these: simulated clusters then run ten times as fast, and nothing else gains as much as it costs to
// compile. Not in a newcomer's quick build, nor in the checkout of a package that depends on this one.
if Context.environment["JOBBOARD_QUICK"] == nil, !Context.packageDirectory.contains("/checkouts/") {
    for target in package.targets where simulator.contains(target.name) {
        target.swiftSettings = rules + [.unsafeFlags(["-O"], .when(configuration: .debug))]
    }
}

// The documentation of the library, for `Scripts/documentation`.
if Context.environment["JOBBOARD_DOCUMENTATION"] != nil {
    package.dependencies.append(.package(url: "https://github.com/swiftlang/swift-docc-plugin", from: "1.5.0"))
}

// The fuzzer, for `Scripts/fuzz`: our modules with libFuzzer's instrumentation and the address sanitizer's, libraries as
// they are. It has a scratch path of its own, since these flags change every module of ours.
if Context.environment["JOBBOARD_FUZZ"] != nil {
    let instrumented = simulator + ["FuzzTargets", "HTTPGateway", "NodeServer", "Transport"]
    let sanitizers = "-sanitize=fuzzer,address"
    for target in package.targets where instrumented.contains(target.name) {
        // The readers of HTTP bodies are internal to their module.
        let access = target.name == "HTTPGateway" ? ["-enable-testing"] : []
        target.swiftSettings = rules + [.define("FUZZING"), .unsafeFlags([sanitizers] + access)]
    }
    package.targets += [
        .systemLibrary(name: "CLibFuzzer", path: "Tests/Fuzz/CLibFuzzer"),
        .executableTarget(
            name: "jobboard-fuzz", dependencies: ["CLibFuzzer", "FuzzTargets"], path: "Tests/Fuzz/Runner",
            swiftSettings: rules + [.unsafeFlags([sanitizers])],
            linkerSettings: [.unsafeFlags([sanitizers, "-use-ld=lld"])]),
    ]
}

// For the mutants that a unit test finds (Scripts/mutants): the core, the log and their tests alone.
if Context.environment["JOBBOARD_CORE"] != nil {
    let tested = ["BoardRulesTests", "ConsensusTests", "EventLogTests", "NodeEngineTests", "NodeStorageTests"]
    let core = simulator.filter { $0 != "Simulation" } + ["CLZ4", "TestSupport"] + tested
    package.products = []
    package.dependencies = [collections, cryptography]
    package.targets.removeAll { !core.contains($0.name) }
}

// The hunt for mutants (Scripts/mutants): the simulator alone, so that a mutant is built in seconds.
if Context.environment["JOBBOARD_MUTANTS"] != nil {
    package.products = []
    package.dependencies = [collections, cryptography]
    package.targets.removeAll { !simulator.contains($0.name) && $0.name != "CLZ4" }
    // All of them by name: where a mutant changes a type's layout alone, SwiftPM looks no further than the direct ones.
    package.targets.append(
        .executableTarget(
            name: "MutantHunt", dependencies: simulator.map { .target(name: $0) }, path: "Tests/Mutants/MutantHunt",
            swiftSettings: rules))
}
