import BoardRules

/// The boards that had gauges and have gone away with their last job. Their gauges stay at 0 for a while, or dashboards would
/// keep showing the last count.
struct VanishedBoards: Sendable {
    /// Ten minutes.
    static let samples = 120

    private var shown: [String] = []
    /// The oldest first.
    private var vanished: [(name: String, samplesLeft: Int)] = []

    /// Takes note of all boards and of their `BoardMetrics.rows`, and returns the empty rows to add.
    mutating func sample(_ rows: [BoardsPage.Board], of boards: [BoardsPage.Board]) -> [BoardsPage.Board] {
        let present = Set(boards.map(\.name) + rows.map(\.name))
        var all = vanished.map { (name: $0.name, samplesLeft: $0.samplesLeft - 1) }
        all += shown.map { (name: $0, samplesLeft: Self.samples) }
        vanished = Array(all.filter { $0.samplesLeft > 0 && !present.contains($0.name) }.suffix(BoardMetrics.most + 1))
        shown = rows.map(\.name)
        return vanished.map { BoardsPage.Board(name: $0.name) }
    }
}
