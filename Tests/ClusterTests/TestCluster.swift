import CommandSupport
import Foundation
import Jobboard
import ProcessHarness
import WireFormat

/// A `TemporaryCluster` that ends with the test. Its calls block the thread of the test. For suites that run `.alone`.
final class TestCluster {
    struct Failure: Error, CustomStringConvertible {
        var description: String
    }

    /// The programs of the same build as the tests.
    static let command = URL(filePath: ProgramFile.beside("jobboard"))
    static let lab = URL(filePath: ProgramFile.beside("jobboard-lab"))

    private let cluster: TemporaryCluster
    /// The cluster file of each node, if their streams pass through proxies.
    private var files: [Int: String] = [:]

    /// `starting`: the nodes to start; nil for all. `descriptors`: a limit for each node. `prepare` is called with each data
    /// folder before its node starts. `keepsLeader`: a busy machine causes no election; not together with `peers`.
    init(
        nodes: Int, starting: [Int]? = nil, peers: ProxiedPeers? = nil, descriptors: Int? = nil, keepsLeader: Bool = false,
        prepare: (URL) throws -> Void = { _ in }
    ) async throws {
        var description = try ClusterDescription(name: "test", nodesOnLoopback: nodes)
        description.segmentBytes = 8 << 20
        cluster = try TemporaryCluster(description, in: try TemporaryFolder(for: "test"))
        if keepsLeader {
            var text = Data(#"{"election_timeout_ms":3000,"#.utf8)
            text.append(contentsOf: description.file.dropFirst())
            try text.write(to: URL(filePath: cluster.clusterFile))
        }
        if let peers {
            for node in 1...nodes {
                var seen = description
                for other in 1...nodes {
                    seen.nodes[other - 1].peerPort = peers.port(from: node, to: other, description.nodes[other - 1].peerPort)
                }
                let file = folder.appending(path: "cluster-\(node).json")
                try Data(seen.file).write(to: file)
                files[node] = file.path
            }
        }
        for node in starting ?? Array(1...nodes) {
            try prepare(dataFolder(node))
            try start(node, descriptors: descriptors)
        }
    }

    deinit {
        let processes = (1...cluster.nodeCount).compactMap(cluster.process(of:))
        for process in processes { process.kill() }
        for process in processes { _ = process.waitUntilEnded() }
        _ = cluster.folder.close(keep: false)
    }

    var folder: URL { URL(filePath: cluster.folder.path) }
    var addresses: [String] { cluster.addresses }
    var peerPorts: [Int] { cluster.description.nodes.map(\.peerPort) }
    var clientPorts: [Int] { cluster.description.nodes.map(\.clientPort) }
    func dataFolder(_ node: Int) -> URL { URL(filePath: cluster.dataFolder(of: node)) }

    /// `errors`: where the node's standard error goes, if not into a file. `descriptors`: a limit that the node can't raise.
    /// `file`: the cluster file for this node, instead of the one for all.
    func start(
        _ node: Int, options arguments: [String] = [], errors: FileHandle? = nil, descriptors: Int? = nil, file: String? = nil
    ) throws {
        var options = TemporaryCluster.NodeOptions()
        options.arguments = arguments
        options.clusterFile = file ?? files[node]
        options.output = errors?.fileDescriptor
        if let descriptors { options.limit(descriptors: descriptors) }
        try cluster.start(node, options)
    }

    /// The process of a running node, which is another one after each start.
    func process(of node: Int) -> Int32? {
        cluster.isRunning(node) ? cluster.process(of: node)?.pid : nil
    }

    /// The node's standard error.
    func words(of node: Int) -> String {
        (try? String(contentsOfFile: cluster.log(of: node), encoding: .utf8)) ?? ""
    }

    /// Sends SIGKILL, and waits until the node has ended.
    func kill(_ node: Int) {
        end(node, with: SIGKILL)
    }

    /// Sends SIGTERM, waits until the node has ended, and returns its exit code.
    @discardableResult
    func stop(_ node: Int) -> Int32 {
        end(node, with: SIGTERM)
    }

    @discardableResult
    private func end(_ node: Int, with signal: Int32) -> Int32 {
        guard let process = cluster.process(of: node) else { return 0 }
        process.signal(signal)
        return Self.status(process.waitUntilEnded())
    }

    /// The exit status as a shell reports it.
    private static func status(_ end: ChildProcess.End) -> Int32 {
        switch end {
        case .exited(let code): code
        case .signalled(let number): 128 + number
        case .unknown: -1
        }
    }

    /// Runs `jobboard` to its end.
    static func run(_ arguments: [String]) throws -> (status: Int32, output: String, errors: String) {
        try run(words: [command.path] + arguments)
    }

    /// Runs `jobboard-lab` to its end.
    static func run(lab arguments: [String]) throws -> (status: Int32, output: String, errors: String) {
        try run(words: [lab.path] + arguments)
    }

    /// Runs a line of shell script to its end. The arguments are `$0`, `$1` and so on.
    static func run(shell line: String, _ arguments: [String]) throws -> (status: Int32, output: String, errors: String) {
        try run(words: ["/bin/bash", "-c", line] + arguments)
    }

    private static func run(words: [String]) throws -> (status: Int32, output: String, errors: String) {
        let finished = try FinishedCommand.run(words)
        return (status(finished.end), finished.output, finished.errors)
    }
}

/// Repeats a check until it succeeds. The limit only catches hangs.
func eventually(_ what: String, _ isRight: () async throws -> Bool) async throws {
    let end = ContinuousClock.now + .seconds(120)
    while (try? await isRight()) != true {
        guard .now < end else { throw TestCluster.Failure(description: "not in time: \(what)") }
        try await Task.sleep(for: .milliseconds(10))
    }
}

extension JobboardClient {
    /// A busy machine can cause an election at any time.
    func awaitLeader() async throws -> UInt64 {
        var leader: UInt64 = 0
        try await eventually("the leader is known") {
            leader = try await status().leader ?? 0
            return leader > 0
        }
        return leader
    }

    /// Waits until that very node serves clients and has this many unclaimed jobs. A client that was given only its address may
    /// have moved to another one.
    func awaitNode(_ address: String, withJobs count: UInt64) async throws {
        try await eventually("the node at \(address) has \(count) jobs") {
            let status = try await status(of: address, timeout: .seconds(1))
            return status.role != .repairing && status.unclaimed == count
        }
    }
}
