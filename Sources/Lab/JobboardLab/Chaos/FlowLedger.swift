import BoardRules
import Synchronization

/// What the admins asked for and were told, to be compared with the events at the end.
final class FlowLedger: Sendable {
    /// The group, and the name of its jobs, of which at most `limit` may be claimed.
    static let limited = "limited"
    static let limit = 2
    /// Admins send only valid requests.
    private static let neverExpected: [JobboardError.Code] = [.internal, .invalidArgument, .tooLarge, .unsupported]

    private struct State {
        var outcomes: [ChaosAdmin.Verb: HistoryRecorder.Outcomes] = [:]
        var acknowledged: Set<JobID> = []
        var dependencies: [JobID: [JobID]] = [:]
        /// A checkpoint is the fence under which it was stored.
        var checkpoints: [JobID: UInt64] = [:]
    }

    let pool = JobPool()
    private let notes: ChaosNotes
    private let state = Mutex(State())

    init(_ notes: ChaosNotes) {
        self.notes = notes
    }

    var outcomes: [(ChaosAdmin.Verb, HistoryRecorder.Outcomes)] {
        state.withLock { state in ChaosAdmin.Verb.allCases.map { ($0, state.outcomes[$0] ?? .init()) } }
    }

    func note(_ verb: ChaosAdmin.Verb, _ error: JobboardError?) {
        if let error, Self.neverExpected.contains(error.code) { notes.find("\(verb.name) failed: \(error)") }
        state.withLock { state in
            switch error?.outcome {
            case nil: state.outcomes[verb, default: .init()].ok += 1
            case .notApplied: state.outcomes[verb, default: .init()].refused += 1
            default: state.outcomes[verb, default: .init()].unknown += 1
            }
        }
    }

    /// Called before the post, whose outcome may stay unknown.
    func willPost(_ job: NewJob) {
        if job.afterFailed != .run { state.withLock { $0.dependencies[job.id] = job.after } }
    }

    func posted(_ jobs: [JobID]) {
        pool.posted(jobs)
        state.withLock { $0.acknowledged.formUnion(jobs) }
    }

    /// The details of a job in a group, and the result of any job.
    static func body(of job: JobID) -> [UInt8] { Array("\"\(job)\"".utf8) }

    func checkpointed(_ job: Job, under fence: UInt64) {
        // A post that replaces a job removes its checkpoint.
        if job.key == nil { state.withLock { $0.checkpoints[job.id] = max(fence, $0.checkpoints[job.id] ?? 0) } }
    }

    func check(claimed job: Job) {
        guard let stored = state.withLock({ $0.checkpoints[job.id] }), stored < job.fence ?? 0 else { return }
        let found = job.checkpoint.flatMap { UInt64(String(decoding: $0, as: UTF8.self)) } ?? 0
        if found < stored { notes.find("a claim of \(job.id) lacks the checkpoint of fence \(stored)") }
    }

    func check(stored job: Job) {
        if job.group != nil, job.details != Self.body(of: job.id) { notes.find("\(job.id) is stored with wrong details") }
        checkResult(of: job)
    }

    func check(_ parents: [Job], of job: Job) {
        if !parents.map(\.id).starts(with: job.parents) { notes.find("the parents of \(job.id) are not those that it names") }
        parents.forEach(checkResult)
    }

    private func checkResult(of job: Job) {
        if job.state == .complete, job.result != Self.body(of: job.id) { notes.find("\(job.id) has a wrong result") }
    }

    /// Reports lost posts, an exceeded limit, and jobs that started before their dependencies. A run of a schedule that is
    /// posted twice has the same id both times, which `LoggedFacts` finds.
    func check(_ events: [JobEvent]) {
        var (missing, dependencies) = state.withLock { ($0.acknowledged, $0.dependencies) }
        var running = Set<JobID>()
        var ended = Set<JobID>()
        for event in events where event.board == ChaosAdmin.board {
            guard let job = event.job else { continue }
            switch event.kind {
            case .posted: missing.remove(job)
            case .claimed:
                if event.name == Self.limited, running.insert(job).inserted, running.count > Self.limit {
                    notes.find("event \(event.position) makes \(running.count) running jobs in a group limited to \(Self.limit)")
                }
                for other in dependencies.removeValue(forKey: job) ?? [] where !ended.contains(other) {
                    notes.find("event \(event.position) claims \(job) before its dependency \(other) is complete")
                }
            // A restored dependant doesn't wait for a purged job.
            case .consumed, .purged:
                running.remove(job)
                ended.insert(job)
            case .abandoned, .failed, .leaseExpired, .trashed: running.remove(job)
            default: break
            }
        }
        for job in missing { notes.find("acknowledged but not in the log: the post of \(job)") }
    }
}
