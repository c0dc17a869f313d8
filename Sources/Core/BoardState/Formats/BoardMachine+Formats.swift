/// What changes when the format is raised.
extension BoardMachine {
    mutating func enterFormatThree() {
        lastPositionOfOldFormats = lastPosition
        deletions.storedAfter = lastPosition
        for board in boards.indexes.unorderedIndexes { noteSharedChange(of: board) }
        for var work in deferred.removeAll() {
            guard let edge = dependencies.edge(of: work.source, after: work.cursor) else { continue }
            work.board = slots[edge.slot].board
            schedule(work)
        }
    }
}
