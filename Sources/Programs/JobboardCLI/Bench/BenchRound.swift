import Consensus
import BoardRules
import Jobboard

/// One task of a measurement, and what it does in a round.
struct BenchRound: Sendable {
    let mode: BenchMode
    let client: JobboardClient
    let who: String
    let details: BenchDetails
    /// The number of jobs in a round of the batch mode.
    let batch: Int
    /// Is notified of each post before that is sent; nil if there are no watchers.
    let watch: BenchWatch?
    /// The job that is read by the modes that read.
    let target: JobID?

    /// The number of completed jobs or reads, and the time that each operation took.
    struct Done: Sendable {
        var count = 0
        var times: [(operation: Int, nanoseconds: UInt64)] = []
    }

    /// - Parameter random: generates the jobs' ids. To ask the system for random numbers would be a considerable part of the
    ///   client's cost.
    func run(_ random: inout SplitMix64) async throws -> Done {
        var done = Done()
        done.times.reserveCapacity(mode.operations.count)
        switch mode {
        case .cycle, .life, .watch:
            let new = newJob(&random)
            watch?.posting(new.id)
            let job = try await timed(0, &done) { try await client.post(new).job }
            let claim = try await timed(1, &done) { try await client.claim(job.id, worker: who) }
            try await timed(2, &done) { try await consume(claim) }
        case .claimNext:
            let new = newJob(&random)
            _ = try await timed(0, &done) { try await client.post(new) }
            let claimed = try await timed(1, &done) { try await client.claimNext(worker: who, wait: .seconds(10)) }
            for job in claimed { try await timed(2, &done) { try await consume(job) } }
            done.count = claimed.count
            return done
        case .batch:
            return try await runBatch(&random)
        case .post:
            let new = newJob(&random)
            _ = try await timed(0, &done) { try await client.post(new) }
        case .read, .staleRead:
            guard let target else { preconditionFailure("nothing to read") }
            _ = try await timed(0, &done) { try await client.job(target, consistency: mode == .read ? .linearizable : .stale) }
        }
        done.count = 1
        return done
    }

    private func runBatch(_ random: inout SplitMix64) async throws -> Done {
        var done = Done()
        let new = (0..<batch).map { _ in newJob(&random) }
        _ = try await timed(0, &done) { try await client.post(new) }
        // Other tasks may claim the jobs that this one has posted. All tasks claim as many as they post, so there are enough for
        // each.
        while done.count < batch {
            let left = batch - done.count
            let claimed = try await timed(1, &done) { try await client.claimNext(worker: who, count: left, wait: .seconds(10)) }
            done.count += claimed.count
            try await withThrowingTaskGroup(of: UInt64.self) { group in
                for job in claimed {
                    group.addTask {
                        let start = ContinuousClock.now
                        try await consume(job)
                        return (ContinuousClock.now - start).wholeNanoseconds
                    }
                }
                for try await time in group { done.times.append((2, time)) }
            }
        }
        return done
    }

    private func newJob(_ random: inout SplitMix64) -> NewJob {
        NewJob(id: .random(using: &random), name: "bench", details: details[random.next()])
    }

    private func consume(_ job: Job) async throws {
        _ = try await client.consume(job.id, worker: who, fence: job.fence)
    }

    private func timed<Result>(
        _ operation: Int, _ done: inout Done, _ body: () async throws -> Result
    ) async throws -> Result {
        let start = ContinuousClock.now
        let result = try await body()
        done.times.append((operation, (ContinuousClock.now - start).wholeNanoseconds))
        return result
    }
}

extension Duration {
    /// Requires a duration from 0 to 500 years.
    var wholeNanoseconds: UInt64 {
        let (seconds, attoseconds) = components
        return UInt64(seconds) * 1_000_000_000 + UInt64(attoseconds / 1_000_000_000)
    }
}
