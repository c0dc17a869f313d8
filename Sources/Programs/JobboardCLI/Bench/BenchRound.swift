import Consensus
import BoardRules
import Jobboard
import NIOCore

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
        /// When the last operation ended, or the round began.
        var last = now

        /// In nanoseconds. `ContinuousClock` would be a considerable part of the client's cost.
        static var now: UInt64 { NIODeadline.now().uptimeNanoseconds }

        mutating func begin() {
            times.removeAll(keepingCapacity: true)
            count = 1
            last = Self.now
        }

        mutating func ended(_ operation: Int) {
            let now = Self.now
            times.append((operation, now - last))
            last = now
        }
    }

    /// - Parameter random: generates the jobs' ids. To ask the system for random numbers would be a considerable part of the
    ///   client's cost.
    func run(_ random: inout SplitMix64, _ done: inout Done) async throws {
        done.begin()
        switch mode {
        case .cycle, .watch:
            let id = try await post(&random, &done)
            let fence = try await client.claim(id, worker: who).fence
            done.ended(1)
            try await client.consume(id, worker: who, fence: fence)
            done.ended(2)
        case .claimNext:
            _ = try await post(&random, &done)
            try await claimNext(&done)
        case .batch: try await runBatch(&random, &done)
        case .post: _ = try await post(&random, &done)
        case .read, .staleRead:
            guard let target else { preconditionFailure("nothing to read") }
            _ = try await client.job(target, consistency: mode == .read ? .linearizable : .stale)
            done.ended(0)
        }
    }

    private func post(_ random: inout SplitMix64, _ done: inout Done) async throws -> JobID {
        let new = newJob(&random)
        watch?.posting(new.id)
        try await client.post(new)
        done.ended(0)
        return new.id
    }

    private func claimNext(_ done: inout Done) async throws {
        let claimed = try await client.claimNext(worker: who, wait: .seconds(10))
        done.ended(1)
        done.count = claimed.count
        for job in claimed {
            try await client.consume(job.id, worker: who, fence: job.fence)
            done.ended(2)
        }
    }

    private func runBatch(_ random: inout SplitMix64, _ done: inout Done) async throws {
        let new = (0..<batch).map { _ in newJob(&random) }
        done.begin()
        try await client.post(new)
        done.ended(0)
        // Other tasks may claim the jobs that this one has posted. All tasks claim as many as they post, so there are enough for
        // each.
        done.count = 0
        while done.count < batch {
            let claimed = try await client.claimNext(worker: who, count: batch - done.count, wait: .seconds(10))
            done.ended(1)
            done.count += claimed.count
            try await withThrowingTaskGroup(of: UInt64.self) { group in
                for job in claimed {
                    group.addTask { [client, who, id = job.id, fence = job.fence] in
                        let start = Done.now
                        try await client.consume(id, worker: who, fence: fence)
                        return Done.now - start
                    }
                }
                for try await time in group { done.times.append((2, time)) }
            }
            done.last = Done.now
        }
    }

    private func newJob(_ random: inout SplitMix64) -> NewJob {
        var job = NewJob(id: .random(using: &random), name: "bench", details: details[random.next()])
        job.markIDAsMadeUp()
        return job
    }
}

extension Duration {
    /// Requires a duration from 0 to 500 years.
    var wholeNanoseconds: UInt64 {
        let (seconds, attoseconds) = components
        return UInt64(seconds) * 1_000_000_000 + UInt64(attoseconds / 1_000_000_000)
    }
}
