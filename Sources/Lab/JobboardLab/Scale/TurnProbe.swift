import CommandSupport
import Jobboard
import NIOCore
import NIOPosix
import ProcessHarness
import Synchronization

/// Asks a node a small question again and again. A node answers nothing during a turn, so no turn is longer than the longest
/// answer took.
final class TurnProbe: Sendable {
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    private let client: JobboardClient
    private let times = Mutex(Latencies())

    /// The probe has a connection and a thread of its own.
    init(_ cluster: TemporaryCluster, node: Int) throws {
        client = try cluster.makeClient(at: node, timeout: .seconds(60), eventLoopGroup: group)
    }

    /// Probes while the work lasts. Returns the longest answer.
    func longest<Result: Sendable>(during work: () async throws -> Result) async throws -> (result: Result, longest: Duration) {
        times.withLock { $0 = Latencies() }
        let probing = Task {
            while !Task.isCancelled {
                let start = ContinuousClock.now
                guard (try? await client.count(consistency: .stale)) != nil else { continue }
                let time = UInt64((ContinuousClock.now - start).inSeconds * 1e9)
                times.withLock { $0.add(nanoseconds: time) }
                try? await Task.sleep(for: .milliseconds(1))
            }
        }
        defer { probing.cancel() }
        let result = try await work()
        return (result, .microseconds(Int64(times.withLock { $0.percentiles.max })))
    }

    func close() async {
        await client.shutdown()
        try? await group.shutdownGracefully()
    }
}
