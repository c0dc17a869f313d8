package import BoardRules
import BoardState

/// The finished jobs that a restore with a limit can't bring back: they were purged after the limit, and the nodes had erased
/// them when the backup was taken.
///
/// A purge's mark follows the job in the archive, so one pass finds the marks whose job has not come before.
package struct ErasedJobs {
    package private(set) var jobs: [(board: String, id: JobID)] = []
    /// A bit for the posting position of each job that is restored, since there may be millions.
    private var restored: [UInt64: UInt64] = [:]

    init() {}

    /// Takes records that the restored archive has.
    mutating func noteRestored(_ records: [FinishedJob]) {
        for record in records where record.fate == .complete {
            restored[record.job.position / 64, default: 0] |= 1 << (record.job.position % 64)
        }
    }

    /// Takes the backup's records in order. `machine`: at the limit.
    mutating func note(_ records: [FinishedJob], restoring machine: BoardMachine) {
        noteRestored(records)
        for mark in records where mark.fate == .purged && mark.consumed > machine.lastPosition {
            let job = mark.job
            guard job.position <= machine.lastPosition, restored[job.position / 64, default: 0] >> (job.position % 64) & 1 == 0
            else { continue }
            // It had not ended at the limit, and runs again.
            if let live = machine.job(job.id, on: job.board), live.position == job.position, live.state != .complete { continue }
            jobs.append((job.board, job.id))
        }
    }
}
