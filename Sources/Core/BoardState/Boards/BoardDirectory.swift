/// The indexes of the boards by name.
///
/// Each command about a job looks up its board, and most commands follow another one on the same board. So the last one is
/// compared first, which saves hashing the name.
struct BoardDirectory: Sendable {
    private var indexes = SplitDictionary<String, BoardIndex>()
    /// The board that was used last. Only for speed: it may differ between nodes.
    private var last: (name: String, index: BoardIndex) = ("", .nowhere)

    var count: Int { indexes.count }
    /// In no particular order.
    var unorderedIndexes: [BoardIndex] {
        var found: [BoardIndex] = []
        indexes.forEach { found.append($1) }
        return found
    }
    /// Sorted.
    var names: [String] {
        var found: [String] = []
        indexes.forEach { name, _ in found.append(name) }
        return found.sorted()
    }

    /// The name of the board that was used last.
    var lastName: String? { last.index == .nowhere ? nil : last.name }

    private func isLast(_ name: String) -> Bool { last.index != .nowhere && last.name == name }

    subscript(name: String) -> BoardIndex? {
        if isLast(name) { return last.index }
        return indexes[name]
    }

    /// Looks up a board, and remembers it for the next look-up.
    mutating func use(_ name: String) -> BoardIndex? {
        if isLast(name) { return last.index }
        guard let index = indexes[name] else { return nil }
        last = (name, index)
        return index
    }

    mutating func insert(_ name: String, _ index: BoardIndex) {
        indexes[name] = index
        last = (name, index)
    }

    mutating func remove(_ name: String) {
        indexes[name] = nil
        last = ("", .nowhere)
    }
}
