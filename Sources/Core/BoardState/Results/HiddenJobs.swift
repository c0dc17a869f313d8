import DequeModule

/// The finished jobs that are deleted without a mark in the archive: by format 3's purges, or by a board's settings.
package struct HiddenJobs: Sendable {
    let deletions: Deletions

    /// Nothing is hidden in a block that begins after this time and this position.
    package var end: (time: Int64, position: UInt64) {
        var end = (time: deletions.floor, position: 0 as UInt64)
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
        return { [deletions] job in
            job.lastModified.milliseconds <= deletions.floor(of: job.board) || job.position <= purged[job.board]?[job.id] ?? 0
        }
    }
}
