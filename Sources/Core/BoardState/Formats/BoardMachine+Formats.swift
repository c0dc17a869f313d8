/// The refusals of commands that a format lacks, and what changes when it is raised.
extension BoardMachine {
    static let needsFormatThree = JobboardError(
        .unsupported,
        "cancel, max_run, checkpoints, parents and bulk operations with dependants need format 3; "
            + "upgrade all nodes and run 'jobboard upgrade finalize'")

    package static let needsFormatFour = JobboardError(
        .unsupported,
        "workflows, exchanges and unstarted claims need format 4; upgrade all nodes and run 'jobboard upgrade finalize'")

    static let maxBytesNeedsFormatFive = JobboardError(
        .unsupported, "max_bytes needs format 5; upgrade all nodes and run 'jobboard upgrade finalize'")

    mutating func enterFormatThree() {
        (lastPositionOfOldFormats, deletions.storedAfter) = (lastPosition, lastPosition)
        for board in boards.indexes.unorderedIndexes { noteSharedChange(of: board) }
        for var work in deferred.removeAll() {
            guard let edge = dependencies.edge(of: work.source, after: work.cursor) else { continue }
            work.board = slots[edge.slot].board
            schedule(work)
        }
    }
}
