import Consensus
import BoardRules
import Jobboard
import Simulation

/// Posts, claims and consumes one job after another on a board of its own, to test whether the cluster makes progress. Can also
/// post a large job repeatedly to make the logs grow.
struct ChaosProbe {
    typealias Claim = Simulation.Operation.Claim

    private static let largeBytes = 240_000

    private let client: JobboardClient
    private let recorder: HistoryRecorder
    private let name: String
    private var random: SplitMix64
    private var large: NewJob?

    init(_ name: String, _ client: JobboardClient, _ recorder: HistoryRecorder, seed: UInt64) {
        self.name = name
        self.client = client
        self.recorder = recorder
        random = SplitMix64(seed: seed)
    }

    /// Runs until the meter is over or the task is cancelled.
    mutating func run(until meter: ProgressMeter, pause: Duration) async throws {
        while !meter.isOver, !Task.isCancelled {
            _ = await work()
            try await Task.sleep(for: pause)
        }
        await client.shutdown()
    }

    /// Posts, claims and consumes one job. True if each step was acknowledged.
    mutating func work() async -> Bool {
        let job = NewJob(id: JobID.random(using: &random), name: name)
        guard await post([job]) else { return false }
        var asked = operation(.claim, [job.id])
        asked.leaseMilliseconds = 10_000
        let answer = await recorder.record(asked) { [client, name] in
            let fence = try await client.claim(job.id, worker: name, lease: .seconds(10), board: name).fence ?? 0
            return .claimed([.init(job: job.id, fence: fence)])
        }
        guard case .claimed(let claims) = answer else { return false }
        return await consume(claims[0], result: nil)
    }

    /// Claims as many jobs as fit into an answer, for a minute. Returns nil unless that was acknowledged.
    func claimNext() async -> [Claim]? {
        var asked = operation(.claimNext, [])
        asked.leaseMilliseconds = 60_000
        let answer = await recorder.record(asked) { [client, name] in
            let jobs = try await client.claimNext(worker: name, count: 64, lease: .seconds(60), board: name)
            return .claimed(jobs.map { Claim(job: $0.id, fence: $0.fence ?? 0) })
        }
        guard case .claimed(let claims) = answer else { return nil }
        return claims
    }

    func consume(_ claim: Claim, result: [UInt8]?) async -> Bool {
        var asked = operation(.consume, [claim.job])
        asked.fence = claim.fence
        return await recorder.record(asked) { [client, name] in
            let job = try await client.consume(claim.job, worker: name, fence: claim.fence, resultJSON: result, board: name)
            return .done(state: job.state)
        } != nil
    }

    /// Posts the same large job again, so that the logs grow but the board doesn't. If the last outcome is unknown, uses a new
    /// one. A small new job goes with it, since a post that changes nothing is not logged.
    mutating func postLarge() async {
        let job = large ?? NewJob(id: JobID.random(using: &random), name: name, details: largeDetails())
        large = await post([job, NewJob(id: JobID.random(using: &random), name: name)]) ? job : nil
    }

    func post(_ jobs: [NewJob]) async -> Bool {
        await recorder.record(operation(.post, jobs.map(\.id))) { [client, name] in
            .posted(duplicates: try await client.post(jobs, board: name).map(\.duplicate))
        } != nil
    }

    private func operation(_ action: Simulation.Operation.Action, _ jobs: [JobID]) -> Simulation.Operation {
        var operation = Simulation.Operation(client: name, action, jobs: jobs, called: 0)
        operation.who = name
        operation.board = name
        return operation
    }

    /// Incompressible text.
    private mutating func largeDetails() -> [UInt8] {
        ChaosBodies.string(ofSize: Self.largeBytes, period: Self.largeBytes, &random)
    }
}
