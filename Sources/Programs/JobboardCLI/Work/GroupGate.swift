import BoardRules
import Jobboard
import Synchronization

/// Keeps a worker's commands within their group's limit. A cancel frees the job's share at once, so the next job arrives before
/// the worker has even heard that it must stop the first.
final class GroupGate: Sendable {
    /// Enough to notice a lost claim and to kill its command.
    private static let longestWait = Duration.seconds(10)

    private let client: JobboardClient
    private let claims: @Sendable () async throws -> [UInt64]?
    /// The jobs with a group, by their fences.
    private let running = Mutex<[UInt64: Job]>([:])

    init(client: JobboardClient, claims: @escaping @Sendable () async throws -> [UInt64]?) {
        self.client = client
        self.claims = claims
    }

    func admit(_ job: Job, _ run: () async throws -> JobboardWorker.Verdict) async throws -> JobboardWorker.Verdict {
        guard let group = job.group, let fence = job.fence else { return try await run() }
        let earlier: [UInt64] = running.withLock { running in
            defer { running[fence] = job }
            return running.compactMap { $0.value.group == group && $0.value.board == job.board ? $0.key : nil }
        }
        defer { running.withLock { $0[fence] = nil } }
        let stopping = await lost(among: earlier)
        if !stopping.isEmpty {
            let limit = await maxRunning(in: group, on: job.board)
            let end = ContinuousClock.now + Self.longestWait
            while !jobs(stopping).isEmpty, jobs(earlier).count >= limit, ContinuousClock.now < end {
                // Waiting here would use up its time limit.
                if job.maxRun != nil { return .abandon(delay: .seconds(1)) }
                try await Task.sleep(for: .milliseconds(20))
            }
        }
        try Task.checkCancellation()
        return try await run()
    }

    private func jobs(_ fences: [UInt64]) -> [Job] { running.withLock { running in fences.compactMap { running[$0] } } }

    private func lost(among fences: [UInt64]) async -> [UInt64] {
        guard !fences.isEmpty, let held = try? await claims() else { return [] }
        var stopping: [UInt64] = []
        for job in jobs(Array(Set(fences).subtracting(held))) {
            // A command that has consumed its own job may go on for as long as it likes.
            let now = await client.current(job)
            if let fence = job.fence, now?.state != .complete || now?.fence != fence { stopping.append(fence) }
        }
        return stopping
    }

    /// A worker that may not read the policy assumes the strictest.
    private func maxRunning(in group: String, on board: String) async -> Int {
        let flow = client.flowControl(board: board, timeout: .seconds(1))
        guard let status = try? await flow.group(group) else { return 1 }
        return status.rule?.policy.running ?? .max
    }
}
