/// A record in the archive: a complete job with its details and last checkpoint, or the mark of a purge.
package struct FinishedJob: Sendable, Equatable {
    /// A mark has only the job's outline, and hides all earlier records of its id on its board.
    package enum Fate: UInt8, Sendable {
        case complete = 0
        case purged = 1
        case purgedFromTrash = 2
    }

    package var job: Job
    /// The position of its CONSUMED event, or of the PURGED event for a mark; 0 from a client, which does not know it.
    package var consumed: UInt64
    package var fate = Fate.complete

    package init(_ job: Job, consumed: UInt64) {
        self.job = job
        self.consumed = consumed
    }

    /// All that a command needs to purge it.
    package var outline: FinishedJob { outline(named: job.name) }

    package func outline(named name: String) -> FinishedJob {
        var outline = self
        outline.job = Job(
            id: job.id, board: job.board, name: name, details: [], priority: job.priority, createdOn: job.createdOn,
            position: job.position, state: .complete, lastModified: job.lastModified)
        return outline
    }
}
