package import CommandSupport
import FoundationEssentials
import Glibc
package import Jobboard
package import NIOCore
import NIOPosix
import Synchronization
package import WireFormat

/// Real nodes on this machine: processes of `jobboard serve`, with their cluster file, data and logs in a temporary folder.
///
/// Nodes are numbered from 1. They are killed when this process ends, however it ends.
package final class TemporaryCluster: Sendable {
    /// How a node is started.
    package struct NodeOptions: Sendable {
        /// A command that runs the node, such as one that enters a namespace first.
        package var wrapper: [String] = []
        /// Further options of `jobboard serve`.
        package var arguments: [String] = []
        /// A cluster file for this node, instead of the one for all.
        package var clusterFile: String?
        package var dataFolder: String?
        /// The node's id in that file, if it is not its number.
        package var id: UInt64?
        /// An open descriptor for the node's output, instead of a file.
        package var output: Int32?

        package init() {}

        /// Limits the node to this many descriptors; it can't raise the limit.
        package mutating func limit(descriptors: Int) {
            let line = "ulimit -Sn \(descriptors) && ulimit -Hn \(descriptors) && exec \"$0\" \"$@\""
            wrapper += ["/bin/sh", "-c", line]
        }
    }

    /// A node that ended without being told to, or not with exit code 0.
    package struct UnexpectedEnd: Sendable {
        package let node: Int
        package let end: ChildProcess.End
        /// The last line of its output.
        package let lastLine: String
    }

    private struct Node {
        var process: ChildProcess?
        /// The node was started, and has not been told to end since.
        var isToRun = false
    }

    package let folder: TemporaryFolder
    package let description: ClusterDescription
    /// Empty unless the cluster is secure.
    package let credentials: ClientCredentials
    private let program: String
    private let nodes: Mutex<[Node]>
    /// Clients of the cluster that were started as processes.
    private let others = Mutex<[ChildProcess]>([])

    /// Writes the cluster file, and starts nothing.
    /// - Parameter program: the path of `jobboard`.
    package init(
        _ description: ClusterDescription, in folder: TemporaryFolder, program: String = ProgramFile.beside("jobboard")
    ) throws(CommandFailure) {
        self.description = description
        self.folder = folder
        self.program = program
        nodes = Mutex(Array(repeating: Node(), count: description.nodes.count))
        do {
            credentials =
                try description.anonymousRoles.map { try description.createSecurityFiles(in: folder.path, anonymous: $0) }
                ?? ClientCredentials()
        } catch {
            throw CommandFailure(error)
        }
        try writeClusterFile(description)
    }

    /// Replaces the cluster file, for example with one that lists only some of the nodes.
    package func writeClusterFile(_ description: ClusterDescription) throws(CommandFailure) {
        // Only for this user, since it may contain the secret.
        let isWritten = FileManager.default.createFile(
            atPath: clusterFile, contents: Data(description.file), attributes: [.posixPermissions: 0o600])
        guard isWritten else { throw .failed("can't write to \(folder.path)") }
    }

    package var nodeCount: Int { description.nodes.count }
    /// Client addresses, that of node 1 first.
    package var addresses: [String] { description.nodes.map(\.clientAddress) }
    /// Where nodes serve HTTP, as "host:port".
    package var httpAddresses: [String] { description.nodes.compactMap { node in node.httpPort.map { "\(node.host):\($0)" } } }
    package var clusterFile: String { "\(folder.path)/cluster.json" }
    package func dataFolder(of node: Int) -> String { "\(folder.path)/node-\(node)" }
    /// The file with a node's output.
    package func log(of node: Int) -> String { "\(folder.path)/node-\(node).log" }

    // MARK: Nodes

    @discardableResult
    package func start(_ node: Int, _ options: NodeOptions = NodeOptions()) throws(CommandFailure) -> ChildProcess {
        let words =
            options.wrapper + [
                program, "serve", "--config", options.clusterFile ?? clusterFile, "--node", "\(options.id ?? UInt64(node))",
                "--data", options.dataFolder ?? dataFolder(of: node),
            ] + options.arguments
        let process =
            if let output = options.output {
                try ChildProcess("node-\(node)", words, output: output)
            } else {
                try ChildProcess("node-\(node)", words, log: log(of: node))
            }
        nodes.withLock { $0[node - 1] = Node(process: process, isToRun: true) }
        return process
    }

    /// The process of a node's last start; nil before the first one.
    package func process(of node: Int) -> ChildProcess? {
        nodes.withLock { $0[node - 1].process }
    }

    /// Notes that the node is being told to end. Returns its process if that is still running.
    private func dismiss(_ node: Int) -> ChildProcess? {
        nodes.withLock { nodes in
            nodes[node - 1].isToRun = false
            return nodes[node - 1].process.flatMap { $0.ended == nil ? $0 : nil }
        }
    }

    /// Sends SIGKILL to these nodes at once, and waits until they have ended.
    /// - Returns: the nodes that were running.
    @discardableResult
    package func kill(_ victims: [Int]) async -> [Int] {
        let running = victims.compactMap { node in dismiss(node).map { (node, $0) } }
        for (_, process) in running { process.kill() }
        for (_, process) in running { _ = await process.end() }
        return running.map(\.0)
    }

    /// Sends SIGTERM, and waits until the node has ended. Returns nil if it was not running.
    package func stop(_ node: Int) async -> ChildProcess.End? {
        await dismiss(node)?.stop()
    }

    /// Sends SIGTERM to all nodes at once, and waits until they have ended.
    /// - Returns: the nodes that did not end with exit code 0.
    package func stopAll() async -> [UnexpectedEnd] {
        await withTaskGroup(of: UnexpectedEnd?.self) { group in
            for node in 1...nodeCount {
                guard let process = dismiss(node) else { continue }
                group.addTask {
                    let end = await process.stop()
                    return end == .exited(0) ? nil : UnexpectedEnd(node: node, end: end, lastLine: process.lastLine)
                }
            }
            var bad: [UnexpectedEnd] = []
            for await end in group { if let end { bad.append(end) } }
            return bad.sorted { $0.node < $1.node }
        }
    }

    /// Sends SIGSTOP: the process stands still, while its connections stay open.
    package func pause(_ node: Int) { process(of: node)?.signal(SIGSTOP) }
    /// Sends SIGCONT.
    package func resume(_ node: Int) { process(of: node)?.signal(SIGCONT) }

    /// Whether the node was started, has not been told to end since, and has not ended.
    package func isRunning(_ node: Int) -> Bool {
        nodes.withLock { $0[node - 1].isToRun && $0[node - 1].process?.ended == nil }
    }

    /// Nodes that should be running and are not.
    package var unexpectedEnds: [UnexpectedEnd] {
        nodes.withLock { $0 }.enumerated().compactMap { offset, node in
            guard node.isToRun, let process = node.process, let end = process.ended else { return nil }
            return UnexpectedEnd(node: offset + 1, end: end, lastLine: process.lastLine)
        }
    }

    /// - Throws: when a node that should run has ended.
    package func checkNodes() throws(CommandFailure) {
        guard let first = unexpectedEnds.first else { return }
        throw .failed("node \(first.node) ended with \(first.end): \(first.lastLine)")
    }

    // MARK: Clients

    /// Starts another command of `jobboard`, with its output in a file of the folder.
    package func startCommand(_ name: String, _ arguments: [String]) throws(CommandFailure) -> ChildProcess {
        let process = try ChildProcess(name, [program] + arguments, log: "\(folder.path)/\(name).log")
        others.withLock { $0.append(process) }
        return process
    }

    /// - Parameter node: the only node whose address the client is given; it finds the others itself. Nil: all addresses.
    package func makeClient(
        board: String = "default", at node: Int? = nil, timeout: Duration,
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) throws -> JobboardClient {
        try ClusterOptions.makeClient(
            node.map { [addresses[$0 - 1]] } ?? addresses, cluster: description.name, board: board, timeout: timeout,
            credentials: credentials, eventLoopGroup: eventLoopGroup)
    }

    /// Waits until a node reports that it leads, and returns its status.
    /// - Throws: when a node ends meanwhile, or none leads in time.
    package func waitForLeader(asking client: JobboardClient, within limit: Duration) async throws -> NodeStatus {
        let deadline = ContinuousClock.now + limit
        while true {
            for address in addresses {
                if let status = try? await client.status(of: address, timeout: .milliseconds(500)), status.role == .leader {
                    return status
                }
            }
            try checkNodes()
            guard .now < deadline else { throw CommandFailure.failed("no leader was elected within \(Int(limit.inSeconds)) s") }
            try await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Stops all processes that still run, clients before nodes, and removes the folder. If the folder is to be kept, returns its
    /// path instead.
    @discardableResult
    package func close(keep: Bool = false) async -> String? {
        await withTaskGroup(of: Void.self) { group in
            for process in others.withLock({ $0 }) where process.ended == nil { group.addTask { _ = await process.stop() } }
        }
        _ = await stopAll()
        return folder.close(keep: keep)
    }
}
