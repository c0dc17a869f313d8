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

    /// Reports lost posts, an exceeded limit, and jobs that started before their dependencies. A run of a schedule that is
    /// posted twice has the same id both times, which `LoggedFacts` finds.
    func check(_ events: [JobEvent]) {
        var (missing, dependencies) = state.withLock { ($0.acknowledged, $0.dependencies) }
        var (running, ended) = (Set<JobID>(), Set<JobID>())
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
