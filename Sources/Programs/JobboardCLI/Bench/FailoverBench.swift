import CommandSupport
import Consensus
import BoardRules
import Jobboard
import ProcessHarness
import WireFormat

/// Measures the effect of a leader's failure: kills the leader repeatedly while jobs are in flight, or has it
/// transfer its leadership.
struct FailoverBench {
    /// The measurements for one killed leader.
    struct Fall: Sendable, Equatable {
        /// The longest time without an acknowledgement, between the kill and the node's return.
        var gap: Duration
        /// The time from the restart of the killed node until it had applied what the others had committed at the restart.
        var back: Duration
    }

    private static let maxWait: Duration = .seconds(60)
    private static let pause: Duration = .milliseconds(10)

    let kills: Int
    let inFlight: Int
    let details: BenchDetails
    /// Transfers instead of kills. Then a failed call ends the measurement.
    let isGraceful: Bool

    func run(on measured: MeasuredCluster, _ cluster: TemporaryCluster) async throws -> [Fall] {
        let watch = LeaderMonitor(client: measured.clients[0], addresses: cluster.addresses)
        let clock = FailoverClock()
        let load = Task { await work(measured, clock) }
        defer { load.cancel() }
        var falls: [Fall] = []
        while falls.count < kills {
            let leader = try await settled(watch, cluster.nodeCount, beyond: 0)
            let before = clock.acknowledged
            try await wait("jobs are processed") { clock.acknowledged > before + inFlight }
            clock.begin()
            guard !isGraceful else {
                falls.append(Fall(gap: try await transfer(measured, clock), back: .zero))
                continue
            }
            await cluster.kill([leader.node])
            try await wait("another node is the leader") {
                await watch.look().contains { $0.role == .leader && $0.term > leader.term }
            }
            let known = await watch.look().map(\.commit).max() ?? 0
            let start = ContinuousClock.now
            try cluster.start(leader.node)
            _ = try await settled(watch, cluster.nodeCount, beyond: known)
            falls.append(Fall(gap: clock.longest(), back: .now - start))
        }
        load.cancel()
        await load.value
        return falls
    }

    /// Returns the longest time without an acknowledgement.
    private func transfer(_ measured: MeasuredCluster, _ clock: FailoverClock) async throws -> Duration {
        _ = try await LeaderTransfer(to: nil, through: measured.clients[0], timeout: Self.maxWait)
        let after = clock.acknowledged
        try await wait("jobs are processed") { clock.acknowledged > after + 3 * inFlight }
        if let failure = clock.failure { throw CommandFailure.failed("a call failed during a leadership transfer: \(failure)") }
        return clock.longest()
    }

    /// Waits until all nodes follow one leader and have applied an entry. Returns the leader and its term.
    private func settled(_ watch: LeaderMonitor, _ count: Int, beyond entry: LogIndex) async throws -> (node: Int, term: Term) {
        var found: (Int, Term)?
        try await wait("all nodes follow a leader") {
            let all = await watch.look()
            guard let leader = all.filter({ $0.role == .leader }).max(by: { $0.term < $1.term }) else { return false }
            let isSettled =
                all.count == count && all.allSatisfy { $0.term == leader.term && $0.applied >= entry && $0.leader != nil }
            if isSettled { found = (Int(leader.node), leader.term) }
            return isSettled
        }
        return found!
    }

    private func wait(_ what: String, _ isSo: () async -> Bool) async throws {
        let deadline = ContinuousClock.now + Self.maxWait
        while await !isSo() {
            guard .now < deadline else { throw CommandFailure.failed("timed out after \(Self.maxWait) waiting until \(what)") }
            try await Task.sleep(for: Self.pause)
        }
    }

    /// Runs job cycles, one after the other in each of the tasks, until the task is cancelled. After an error a new cycle begins.
    private func work(_ measured: MeasuredCluster, _ clock: FailoverClock) async {
        await withTaskGroup(of: Void.self) { group in
            for offset in 0..<inFlight {
                let client = measured.clients[offset % measured.clients.count]
                group.addTask(executorPreference: measured.executors[offset % measured.clients.count]) {
                    while !Task.isCancelled {
                        do { try await live("bench-\(offset)", client, clock) } catch { clock.failed(error) }
                    }
                }
            }
        }
    }

    private func live(_ who: String, _ client: JobboardClient, _ clock: FailoverClock) async throws {
        let job = try await client.post(NewJob(name: "bench", details: details[.random(in: 0 ... .max)])).job
        clock.tick()
        let claim = try await client.claim(job.id, worker: who)
        clock.tick()
        _ = try await client.consume(claim.id, worker: who, fence: claim.fence)
        clock.tick()
    }
}
