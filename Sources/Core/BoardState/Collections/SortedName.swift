/// The name of a group or schedule, ordered by board and then by its bytes, which no version of Unicode changes.
struct SortedName: Sendable, Comparable {
    let board: BoardIndex
    let name: String
    /// The number of the group.
    var index = GroupIndex.nowhere

    static func < (left: SortedName, right: SortedName) -> Bool {
        left.board == right.board
            ? left.name.withBytes(and: right.name) { $0.lexicographicallyPrecedes($1) } : left.board < right.board
    }

    static func == (left: SortedName, right: SortedName) -> Bool {
        left.board == right.board && left.name.hasSameBytes(as: right.name)
    }
}

extension SortedPages<SortedName> {
    /// The names of a board, from one on.
    func on(_ board: BoardIndex, from name: String = "") -> UnfoldSequence<SortedName, Location> {
        let first = SortedName(board: board, name: name)
        var start = location(after: first)
        if element(before: start) == first { start.index -= 1 }
        return sequence(state: start) { location in
            guard let next = element(from: &location), next.board == board else { return nil }
            location.moveOn()
            return next
        }
    }
}
