import CommandSupport
import Glibc
import BoardRules
import HTTPGateway
import Jobboard
import NIOCore
import NIOPosix
import ProcessHarness
import WireFormat

/// The cluster that is measured, and the clients that measure it.
final class MeasuredCluster: Sendable {
    private static let maxWait: Duration = .seconds(60)
    private static let held = 500

    let addresses: [String]
    let clients: [JobboardClient]
    /// The tasks of a client run on its event loop, as they would in a program that makes many calls.
    let executors: [EventLoopTaskExecutor]
    /// The same cluster, if this program has started its nodes.
    private let own: TemporaryCluster?
    /// The process ids of the nodes on this machine.
    private let pids: [Int32]

    init(
        _ addresses: [String], cluster: String, own: TemporaryCluster?, board: String, connections: Int, options: ClusterOptions
    ) throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: min(connections, System.coreCount))
        let loops = (0..<connections).map { _ in group.next() }
        self.addresses = addresses
        self.own = own
        pids =
            own.map { own in (1...own.nodeCount).compactMap { own.process(of: $0)?.pid } }
            ?? addresses.compactMap(ListeningProcess.pid(at:))
        executors = loops.map(EventLoopTaskExecutor.init)
        let credentials = try own?.credentials ?? options.credentials()
        clients = try loops.map {
            try ClusterOptions.makeClient(
                addresses, cluster: cluster, board: board, timeout: options.timeout, credentials: credentials, eventLoopGroup: $0)
        }
    }

    func shutdown() async {
        for client in clients { await client.shutdown() }
    }

    /// Waits until the cluster answers. Throws the last error if it does not in time, and when a node has ended.
    func waitUntilServing() async throws {
        let end = ContinuousClock.now + Self.maxWait
        while true {
            try own?.checkNodes()
            do {
                _ = try await clients[0].count(timeout: .seconds(2))
                return
            } catch {
                guard ContinuousClock.now < end else { throw error }
            }
        }
    }

    /// For the modes that claim the next job, whichever that is, and consume it without doing its work.
    func refuseOthersJobs() async throws {
        for try await job in clients[0].jobs() where job.name != "bench" && job.name != "held" {
            throw CommandFailure.usage(
                Console.printable(
                    "this mode would consume the jobs on board \(job.board), such as \(job.id); choose another --board"))
        }
    }

    /// Posts `count` jobs of the lowest priority, which stay on the board. This is not measured.
    func fill(_ count: Int, details: BenchDetails) async throws {
        var posted = 0
        while posted < count {
            let jobs = (0..<min(Self.held, count - posted)).map {
                NewJob(name: "held", details: details[UInt64(posted + $0)], priority: .veryLow)
            }
            _ = try await clients[0].post(jobs)
            posted += jobs.count
        }
    }

    func spending() async -> BenchSpending {
        var spending = BenchSpending()
        for report in await ClusterStatus.ask(addresses, through: clients[0], timeout: .seconds(5)) {
            if let status = report.status { spending.nodes[status.node] = status }
        }
        for pid in pids { spending.usage[pid] = ProcessUsage.read(pid: pid) }
        spending.client = ProcessUsage.read(pid: getpid())
        return spending
    }
}
