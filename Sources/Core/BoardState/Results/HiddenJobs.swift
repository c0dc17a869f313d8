import DequeModule

/// The finished jobs that are deleted whether or not a node has a mark for them: by purges, or by a board's settings.
package struct HiddenJobs: Sendable {
    let deletions: Deletions
    let ledger: PurgeLedger
    /// What is withheld because these positions are lost counts as deleted.
    let lost: RangeSet<UInt64>
    /// The position of the next event.
    package let next: UInt64

    /// The listed purges from a position on. `end` and `test` leave them out, since an index finds their jobs.
    package func purges(from position: UInt64) -> [PurgeLedger.Purge] { ledger.purges.filter { $0.position >= position } }

    /// Nothing is hidden in a block that begins after this time and this position.
    package var end: (time: Int64, position: UInt64) {
        var end = (time: deletions.floor, position: ledger.overflow.intersection(lost).ranges.last?.upperBound ?? 0)
        for record in deletions.boards.values {
            end.time = max(end.time, record.floor, record.tombstones.last?.completedOn ?? 0)
            for stone in record.tombstones.prefix(while: { $0.completedOn == nil }) {
                end.position = max(end.position, stone.position)
            }
        }
        return end
    }

    /// Returns a test that is quick enough for all jobs of a file.
    package func test() -> (Job) -> Bool {
        let purged = deletions.boards.mapValues { Dictionary($0.tombstones.map { ($0.job, $0.position) }, uniquingKeysWith: max) }
        return { [deletions, ledger, lost] job in
            job.lastModified.milliseconds <= deletions.floor(of: job.board) || job.position <= purged[job.board]?[job.id] ?? 0
                || job.position < ledger.doubt(on: job.board, after: lost)
        }
    }
}
