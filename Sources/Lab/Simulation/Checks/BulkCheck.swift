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
