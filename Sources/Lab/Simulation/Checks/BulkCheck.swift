import BoardRules
import NodeEngine

/// Checks from the events alone what is promised of bulk operations: each changes a job at most once, touches no claimed job and
/// none that was posted after it began, and does nothing after its end.
struct BulkCheck {
    /// The operations that run, by id, with the jobs that each has changed. Only looked up.
    private var running: [UInt64: Set<JobID>] = [:]
    private var changes: [JobEvent] = []

    /// `place`: the posting position of the event's job.
    mutating func take(_ event: JobEvent, isClaimed: Bool, place: UInt64?) throws(Violation) {
        guard let id = event.bulk else { return }
        guard let job = event.job else {
            if event.kind == .bulkStarted {
                running[id] = []
            } else if running.removeValue(forKey: id) == nil {
                throw Violation("bulk operation \(id) ended twice, or never began")
            }
            return
        }
        guard let isNew = running[id]?.insert(job).inserted else {
            throw Violation("bulk operation \(id) does not run, but changes job \(job)")
        }
        guard isNew else { throw Violation("bulk operation \(id) changes job \(job) twice") }
        guard !isClaimed else { throw Violation("bulk operation \(id) touches job \(job), which is claimed") }
        guard let place, place < id else { throw Violation("bulk operation \(id) touches job \(job), which was posted later") }
        changes.append(event)
    }

    mutating func takeChanges() -> [JobEvent] {
        defer { changes = [] }
        return changes
    }
}

extension SimulatedCluster {
    /// For the history, each change is an operation of its own, which happened when it was committed.
    mutating func recordBulkChanges() {
        for event in checker.takeBulkChanges() {
            guard let job = event.job else { continue }
            let (action, state): (Operation.Action, JobState?) =
                switch event.kind {
                case .restored: (.restore, .unclaimed)
                case .trashed: (.trash, .trashed)
                case .purged: (.purge, nil)
                default: (.set, .unclaimed)
                }
            var operation = Operation(client: "bulk-\(event.bulk ?? 0)", action, jobs: [job], called: time)
            (operation.returned, operation.answer) = (time, .done(state: state))
            checker.record.ended(operation)
        }
    }

    /// The faults have ended, so bulk operations must go on until they end.
    mutating func awaitEndOfBulk() throws {
        var (examined, movedAt) = (0, time)
        while checker.reference.state.machine.runningBulkOperations > 0 {
            try advance(until: time + 50_000)
            let now = checker.reference.state.machine.bulkOperations.reduce(0) { $0 + $1.examined }
            if now != examined { (examined, movedAt) = (now, time) }
            guard time < movedAt + 5_000_000 else {
                throw Violation("\(checker.reference.state.machine.runningBulkOperations) bulk operations stand still")
            }
        }
    }
}
