// swift-tools-version: 6.2
import PackageDescription

/// What every target is held to: Swift 6 rules, no warnings, explicit imports.
let rules: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .treatAllWarnings(as: .error),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
]

let deque = Target.Dependency.product(name: "DequeModule", package: "swift-collections")
let heap = Target.Dependency.product(name: "HeapModule", package: "swift-collections")
let ordered = Target.Dependency.product(name: "OrderedCollections", package: "swift-collections")
let crypto = Target.Dependency.product(name: "Crypto", package: "swift-crypto")
let nio: [Target.Dependency] = [
    .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
    .product(name: "NIOCore", package: "swift-nio"),
    .product(name: "NIOPosix", package: "swift-nio"),
]
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let metrics = Target.Dependency.product(name: "Metrics", package: "swift-metrics")
let lifecycle = Target.Dependency.product(name: "ServiceLifecycle", package: "swift-service-lifecycle")
let signals = Target.Dependency.product(name: "UnixSignals", package: "swift-service-lifecycle")
let argumentParser = Target.Dependency.product(name: "ArgumentParser", package: "swift-argument-parser")

let collections = Package.Dependency.package(url: "https://github.com/apple/swift-collections", from: "1.6.0")
let cryptography = Package.Dependency.package(url: "https://github.com/apple/swift-crypto", from: "4.5.2")

var package = Package(
    name: "jobboard",
    products: [
        .executable(name: "jobboard", targets: ["JobboardCLI"]),
        .executable(name: "jobboard-lab", targets: ["JobboardLab"]),
        .library(name: "Jobboard", targets: ["Jobboard"]),
        .library(name: "JobboardTesting", targets: ["JobboardTesting"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        collections,
        cryptography,
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.7.0"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
        .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift", from: "0.2.0"),
        // Without its default traits, which bring a configuration library and all of Foundation.
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: []),
        .package(url: "https://github.com/apple/swift-http-types", from: "1.8.0", traits: []),
        .package(url: "https://github.com/apple/swift-nio-extras", from: "1.35.2"),
    ],
    targets: [
        // The pure targets: no Foundation, Dispatch, NIO or Logging.
        .target(name: "BoardRules", dependencies: [deque], swiftSettings: rules),
        .target(name: "Consensus", dependencies: [deque], swiftSettings: rules),
        .target(name: "WireFormat", dependencies: ["Consensus", "BoardRules"], swiftSettings: rules),
        .target(
            name: "NodeEngine", dependencies: ["Consensus", "BoardRules", "WireFormat", deque, ordered],
            swiftSettings: rules),

        // The log on disk.
        .systemLibrary(name: "CLZ4", pkgConfig: "liblz4", providers: [.apt(["liblz4-dev"])]),
        .target(name: "EventLog", dependencies: ["CLZ4", "Consensus", crypto], swiftSettings: rules),
        // A disk in memory that loses power, fails and corrupts data: for the simulator and for tests.
        .target(name: "DiskSimulation", dependencies: ["EventLog"], swiftSettings: rules),

        // A node's recovery and snapshots, for the real and for the simulated disk.
        .target(
            name: "NodeStorage", dependencies: ["Consensus", "EventLog", "BoardRules", "NodeEngine", "WireFormat"],
            swiftSettings: rules),

        // Starting processes: the steps between fork and exec.
        .target(name: "CProcess"),

        // The console's files, as they are served. A change of one of them builds this target again.
        .target(name: "CConsole", exclude: ["Files", "ThirdParty.md"]),

        // What both ends of a connection share.
        .target(name: "Transport", dependencies: ["WireFormat"] + nio, swiftSettings: rules),

        // What runs it for real, and what people use.
        .target(
            name: "NodeServer",
            dependencies: [
                "Consensus", "EventLog", "BoardRules", "NodeEngine", "NodeStorage", "Transport", "WireFormat", crypto, logging,
                lifecycle, deque,
            ] + nio, swiftSettings: rules),
        .target(
            name: "Jobboard",
            dependencies: ["BoardRules", "Consensus", "Transport", "WireFormat", logging, metrics, lifecycle, deque] + nio,
            swiftSettings: rules),
        .target(
            name: "JobboardTesting", dependencies: ["BoardRules", "Consensus", "Jobboard", "NodeEngine", "WireFormat", heap],
            swiftSettings: rules),
        .target(
            name: "HTTPGateway",
            dependencies: [
                "CConsole", "BoardRules", "Consensus", "Jobboard", "WireFormat", logging, lifecycle, deque,
                .product(name: "HummingbirdCore", package: "hummingbird"),
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOHTTPTypes", package: "swift-nio-extras"),
                .product(name: "NIOHTTPTypesHTTP1", package: "swift-nio-extras"),
            ] + nio, swiftSettings: rules),
        .target(
            name: "Simulation",
            dependencies: [
                "Consensus", "DiskSimulation", "EventLog", "BoardRules", "NodeEngine", "NodeStorage", "WireFormat", heap,
            ],
            swiftSettings: rules),

        // The two executables, and what both are made of: options, output, exit codes, child processes.
        .target(
            name: "CommandSupport",
            dependencies: [
                "CProcess", "Consensus", "EventLog", "BoardRules", "HTTPGateway", "Jobboard", "NodeEngine", "NodeServer",
                "NodeStorage", "WireFormat", logging, signals, argumentParser,
                .product(name: "Histogram", package: "hdrhistogram-swift"),
            ] + nio, swiftSettings: rules),
        .target(
            name: "ProcessHarness", dependencies: ["CommandSupport", "Jobboard", "WireFormat"] + nio, swiftSettings: rules),
        .executableTarget(
            name: "JobboardCLI",
            dependencies: [
                "CProcess", "CommandSupport", "Consensus", "EventLog", "BoardRules", "HTTPGateway", "Jobboard", "NodeServer",
                "NodeStorage", "ProcessHarness", "WireFormat", logging, lifecycle, signals, argumentParser,
            ] + nio, swiftSettings: rules),
        .executableTarget(
            name: "JobboardLab",
            dependencies: [
                "CommandSupport", "Consensus", "EventLog", "BoardRules", "Jobboard", "NodeServer", "ProcessHarness", "Simulation",
                "WireFormat", argumentParser,
            ] + nio, swiftSettings: rules),

        // The README's program, so that it stays correct; outside the repository it is a package of its own.
        .executableTarget(
            name: "HelloJobboard", dependencies: ["Jobboard"], path: "Examples/HelloJobboard/Sources/HelloJobboard",
            packageAccess: false, swiftSettings: rules),

        // The snippets of the library's documentation, for the same reason.
        .target(name: "DocumentationSnippets", dependencies: ["Jobboard"], path: "Examples/Thumbnails/Sources/Thumbnails"),

        // Every decoder as a fuzz target; tests replay what is in Tests/Fuzz/Corpus.
        .target(
            name: "FuzzTargets",
            dependencies: [
                "Consensus", "DiskSimulation", "EventLog", "BoardRules", "NodeEngine", "NodeServer", "NodeStorage", "Simulation",
                "WireFormat", crypto,
            ],
            path: "Tests/Fuzz/Targets", swiftSettings: rules),

        .testTarget(
            name: "BoardRulesTests", dependencies: ["Consensus", "BoardRules", "NodeEngine"], swiftSettings: rules),
        .testTarget(
            name: "NodeEngineTests",
            dependencies: ["Consensus", "DiskSimulation", "EventLog", "BoardRules", "NodeEngine", "NodeStorage", "WireFormat"],
            swiftSettings: rules
        ),
        .testTarget(
            name: "NodeStorageTests",
            dependencies: ["Consensus", "DiskSimulation", "EventLog", "BoardRules", "NodeEngine", "NodeStorage", "WireFormat"],
            swiftSettings: rules
        ),
        .testTarget(
            name: "ConsensusTests", dependencies: ["Consensus"], exclude: ["Scenarios"], swiftSettings: rules),
        .testTarget(name: "TidyTests", exclude: ["Exceptions"], swiftSettings: rules),
        .testTarget(name: "FuzzTests", dependencies: ["FuzzTargets"], swiftSettings: rules),
        .testTarget(
            name: "WireFormatTests", dependencies: ["Consensus", "FuzzTargets", "BoardRules", "WireFormat"],
            swiftSettings: rules),
        .testTarget(name: "EventLogTests", dependencies: ["Consensus", "DiskSimulation", "EventLog"], swiftSettings: rules),
        .testTarget(
            name: "SimulationTests",
            dependencies: [
                "Consensus", "DiskSimulation", "EventLog", "BoardRules", "NodeEngine", "NodeStorage", "Simulation", "WireFormat",
            ],
            swiftSettings: rules),
        .testTarget(
            name: "JobboardTests",
            dependencies: [
                "BoardRules", "Jobboard", "JobboardTesting", "Transport", "WireFormat", logging, lifecycle, metrics,
                .product(name: "MetricsTestKit", package: "swift-metrics"),
            ] + nio,
            swiftSettings: rules),
        .testTarget(
            name: "HTTPGatewayTests",
            dependencies: [
                "BoardRules", "HTTPGateway", "NodeEngine", "NodeServer", "NodeStorage", "WireFormat", crypto, logging, lifecycle,
                .product(name: "NIOHTTP1", package: "swift-nio"),
            ] + nio,
            swiftSettings: rules),
        .testTarget(
            name: "NodeServerTests",
            dependencies: [
                "Consensus", "DiskSimulation", "EventLog", "BoardRules", "NodeEngine", "NodeServer", "NodeStorage", "Transport",
                "WireFormat", logging,
                .product(name: "NIOEmbedded", package: "swift-nio"),
            ] + nio, swiftSettings: rules),
        .testTarget(
            name: "CommandSupportTests",
            dependencies: [
                "CommandSupport", "Consensus", "DiskSimulation", "EventLog", "BoardRules", "NodeEngine", "NodeStorage",
                "WireFormat", logging,
            ],
            swiftSettings: rules),
        .testTarget(
            name: "JobboardCLITests",
            dependencies: [
                "CProcess", "CommandSupport", "Consensus", "DiskSimulation", "EventLog", "BoardRules", "HTTPGateway", "Jobboard",
                "JobboardCLI", "NodeEngine", "NodeServer", "NodeStorage", "WireFormat", logging, argumentParser,
            ],
            swiftSettings: rules),
        .testTarget(
            name: "JobboardLabTests",
            dependencies: ["BoardRules", "CommandSupport", "JobboardLab", "Simulation", argumentParser],
            swiftSettings: rules),
        .testTarget(
            name: "ClusterTests",
            dependencies: [
                "CommandSupport", "JobboardCLI", "JobboardLab", "Jobboard", "JobboardTesting", "ProcessHarness", "WireFormat",
            ] + nio,
            swiftSettings: rules),
    ]
)

// The folders of `Sources`, which are the layers of the architecture.
let layers: [String: [String]] = [
    "Core": ["BoardRules", "Consensus", "WireFormat", "NodeEngine"],
    "Node": ["CLZ4", "EventLog", "NodeStorage", "NodeServer", "HTTPGateway", "CConsole"],
    "Client": ["Transport", "Jobboard", "JobboardTesting"],
    "Programs": ["CProcess", "CommandSupport", "ProcessHarness", "JobboardCLI"],
    "Lab": ["DiskSimulation", "Simulation", "JobboardLab"],
]
for (layer, names) in layers {
    for target in package.targets where names.contains(target.name) { target.path = "Sources/\(layer)/\(target.name)" }
}

// Microbenchmarks: root-package targets, since a nested package can't see `package` symbols; and behind variables, since
// users should not have to build them. Times need a library, which users should not have to fetch; instruction counts
// (Scripts/check-benchmarks) don't.
let (timesPieces, countsPieces) = (
    Context.environment["JOBBOARD_BENCHMARKS"] != nil, Context.environment["JOBBOARD_COUNTS"] != nil
)
if timesPieces || countsPieces {
    package.targets.append(
        .target(
            name: "Workloads",
            dependencies: ["Consensus", "DiskSimulation", "EventLog", "BoardRules", "NodeEngine", "NodeStorage", "WireFormat"],
            path: "Benchmarks/Workloads", swiftSettings: rules))
}
if timesPieces {
    package.dependencies.append(.package(url: "https://github.com/ordo-one/benchmark", from: "1.38.1", traits: []))
    package.targets.append(
        .executableTarget(
            name: "CoreBenchmarks", dependencies: ["Workloads", .product(name: "Benchmark", package: "benchmark")],
            path: "Benchmarks/CoreBenchmarks", swiftSettings: rules,
            plugins: [.plugin(name: "BenchmarkPlugin", package: "benchmark")]))
} else if countsPieces {
    // Never beside the other: the library's plugin runs every executable in this folder.
    package.targets.append(
        .executableTarget(
            name: "InstructionCounts", dependencies: ["Workloads"], path: "Benchmarks/InstructionCounts", swiftSettings: rules))
}

// The documentation of the library, for `Scripts/documentation`.
if Context.environment["JOBBOARD_DOCUMENTATION"] != nil {
    package.dependencies.append(.package(url: "https://github.com/swiftlang/swift-docc-plugin", from: "1.5.0"))
}

// How long a snapshot holds up a turn: no throughput but a longest time, for which that library has no use.
if Context.environment["JOBBOARD_STALLS"] != nil {
    package.targets.append(
        .executableTarget(
            name: "SnapshotStalls", dependencies: ["Consensus", "BoardRules", "NodeEngine"], path: "Benchmarks/SnapshotStalls",
            swiftSettings: rules))
}

// The fuzzer, for `Scripts/fuzz`: our modules with libFuzzer's instrumentation and the address sanitizer's, libraries as
// they are. It has a scratch path of its own, since these flags change every module of ours.
if Context.environment["JOBBOARD_FUZZ"] != nil {
    let instrumented = [
        "BoardRules", "Consensus", "WireFormat", "NodeEngine", "EventLog", "DiskSimulation", "NodeStorage", "NodeServer",
        "Simulation",
        "FuzzTargets", "Transport",
    ]
    let sanitizers = "-sanitize=fuzzer,address"
    for target in package.targets where instrumented.contains(target.name) {
        target.swiftSettings = rules + [.unsafeFlags([sanitizers])]
    }
    package.targets += [
        .systemLibrary(name: "CLibFuzzer", path: "Tests/Fuzz/CLibFuzzer"),
        .executableTarget(
            name: "jobboard-fuzz", dependencies: ["CLibFuzzer", "FuzzTargets"], path: "Tests/Fuzz/Runner",
            swiftSettings: rules + [.unsafeFlags([sanitizers])],
            linkerSettings: [.unsafeFlags([sanitizers, "-use-ld=lld"])]),
    ]
}

// The pure targets, the log, the simulator and their tests alone, which build in a fraction of the time: for working on
// rules, consensus, engine and formats.
if Context.environment["JOBBOARD_CORE"] != nil {
    let core = [
        "CLZ4", "Consensus", "DiskSimulation", "EventLog", "BoardRules", "NodeEngine", "NodeStorage", "Simulation", "WireFormat",
        "ConsensusTests",
        "EventLogTests", "BoardRulesTests", "NodeEngineTests", "NodeStorageTests", "SimulationTests",
    ]
    package.products = []
    package.dependencies = [collections, cryptography]
    package.targets.removeAll { !core.contains($0.name) }
}

// The hunt for mutants (Scripts/mutants): the simulator and what it stands on, so that a mutant is built in seconds.
if Context.environment["JOBBOARD_MUTANTS"] != nil {
    let simulator = [
        "CLZ4", "Consensus", "DiskSimulation", "EventLog", "BoardRules", "NodeEngine", "NodeStorage", "Simulation", "WireFormat",
    ]
    package.products = []
    package.dependencies = [collections, cryptography]
    package.targets.removeAll { !simulator.contains($0.name) }
    // All of them by name: where a mutant changes a type's layout alone, SwiftPM looks no further than the direct ones.
    package.targets.append(
        .executableTarget(
            name: "MutantHunt", dependencies: simulator.map { .target(name: $0) }, path: "Tests/Mutants/MutantHunt",
            swiftSettings: rules))
}
