import BoardRules
import Synchronization
import WireFormat

/// What the gateway has last sent of each job to each worker's cache of steps. It is only a guess, which the worker checks.
final class SentSteps: Sendable {
    /// One worker's cache.
    struct Cache: Sendable {
        fileprivate let id: String
        fileprivate let sent: SentSteps
        /// The worker has found that its copy doesn't hold.
        fileprivate let wantsAll: Bool

        /// Takes the steps out of the job that the cache should have. Nil if the job stays whole, and isn't worth keeping.
        func shorten(_ job: inout Job) -> StepChanges? {
            guard let values = job.workflow?.values, values.hasWaited, values.steps.bytes >= SentSteps.leastBytes,
                job.state == .claimed, !job.isPartial
            else { return nil }
            var key = Hasher()
            key.combine(id)
            key.combine(job.board)
            key.combine(job.id)
            var changes = StepChanges(values.steps)
            // A job that comes again unchanged may never have arrived, or have been given back for lack of its steps.
            guard let known = sent.replace(key.finalize(), with: changes.checks), !wantsAll, known != changes.checks else {
                return changes
            }
            changes.leaveOut(known)
            let lacking = StepList(changes.offsets.map { values.steps[$0] })
            job.changeWorkflow { $0.steps = lacking }
            return changes
        }
    }

    /// When the newer half is full, the older one is dropped.
    private struct Halves: Sendable {
        var newer: [Int: [UInt64]] = [:]
        var older: [Int: [UInt64]] = [:]
        var newerBytes = 0
    }

    private static let leastBytes = 2048

    private let mostBytes: Int
    private let halves = Mutex(Halves())

    init(mostBytes: Int = 16 << 20) { self.mostBytes = mostBytes }

    func cache(_ id: String, wantsAll: Bool = false) -> Cache { Cache(id: id, sent: self, wantsAll: wantsAll) }

    private func replace(_ key: Int, with checks: [UInt64]) -> [UInt64]? {
        halves.withLock { halves in
            let replaced: [UInt64]? = halves.newer.updateValue(checks, forKey: key)
            let known: [UInt64]? = replaced ?? halves.older.removeValue(forKey: key)
            halves.newerBytes += 8 * checks.count + (replaced.map { -8 * $0.count } ?? 96)
            if halves.newerBytes > mostBytes / 2 { halves = Halves(older: halves.newer) }
            return known
        }
    }
}
