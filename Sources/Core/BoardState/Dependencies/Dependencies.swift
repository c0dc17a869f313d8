import DequeModule

/// Which jobs wait for which, and whose dependants have yet to be visited.
struct Dependencies: Sendable {
    /// A job that waits for a source. It stays while the job is in the trash, since the job may be restored.
    struct Edge: Sendable, Comparable {
        let source: DependencySource
        /// The posting position of the dependant.
        let position: UInt64
        var slot = Slot.nowhere

        static func < (left: Edge, right: Edge) -> Bool {
            (left.source.rawValue, left.position) < (right.source.rawValue, right.position)
        }

        static func == (left: Edge, right: Edge) -> Bool { left.source == right.source && left.position == right.position }
    }

    /// These follow from the jobs.
    var edges = SortedPages<Edge>()
    /// For each awaited group, the number of dependants on which its failure would have an effect; never 0.
    var exposed: [UInt64: Int] = [:]
    var endings = SortedPages<DependencyEnding>()
    /// The boards that have endings, in the order in which they take turns.
    var turns: Deque<BoardIndex> = []
    /// The number of dependants that the current block has visited.
    var visited = 0

    func edge(of source: DependencySource, after position: UInt64) -> Edge? {
        var location = edges.location(after: Edge(source: source, position: position))
        return edges.element(from: &location).flatMap { $0.source == source ? $0 : nil }
    }

    func hasDependants(_ source: DependencySource) -> Bool { !edges.isEmpty && edge(of: source, after: 0) != nil }

    /// The ending that has the same place as this one.
    func ending(like other: DependencyEnding) -> DependencyEnding? {
        endings.element(before: endings.location(after: other)).flatMap { $0 == other ? $0 : nil }
    }

    /// The ending that a board works on next.
    func nextEnding(on board: BoardIndex) -> DependencyEnding? {
        let last = DependencyEnding(DependencySource(rawValue: .max), .check, on: board)
        return endings.element(before: endings.location(after: last)).flatMap { $0.board == board ? $0 : nil }
    }
}

/// What jobs can wait for: a job by its posting position, or a group by its serial.
package struct DependencySource: Sendable, Equatable {
    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    static func job(_ position: UInt64) -> DependencySource { DependencySource(rawValue: position << 1) }
    static func group(_ serial: UInt64) -> DependencySource { DependencySource(rawValue: serial << 1 | 1) }

    /// For work that concerns a whole board.
    static var whole: DependencySource { DependencySource(rawValue: 0) }

    var isGroup: Bool { rawValue & 1 == 1 }
    var position: UInt64 { rawValue >> 1 }
}

/// Work that follows from a command, and may take several blocks: mostly a visit to the dependants of one source. Ordered and
/// compared by its place alone: board, rank and source. A board does the last one first.
package struct DependencyEnding: Sendable, Comparable {
    package enum Kind: UInt8, Sendable {
        /// The job was consumed. It may be forgotten before all its dependants are visited.
        case complete = 0
        /// The job was trashed or purged, or the group was empty. What counts is how it stands at each visit.
        case check = 1
        /// The job, or the last trashed one of the group, was restored with its dependants.
        case revive = 2
        /// The board's groups get their new policies, from `name` on.
        case regroup = 3
        /// The job, or the parts of a series after `cursor` and up to `end`, may no longer be needed.
        case release = 4
        /// The board has too many pinned jobs, so its trashed jobs lose their pins.
        case unpin = 5
    }

    /// The board of all endings under the old formats.
    static let anyBoard = BoardIndex.nowhere

    package let source: DependencySource
    package let kind: Kind
    var board: BoardIndex
    /// The posting position of the last dependant that was visited.
    package var cursor: UInt64 = 0
    package var end: UInt64 = 0
    package var name = ""
    /// It has taken the place of a restore that was not finished, and finishes that as well.
    package var revives = false

    /// As in a snapshot, which has the board's number beside it.
    package init(_ source: DependencySource, _ kind: Kind) { self.init(source, kind, on: Self.anyBoard) }

    init(_ source: DependencySource, _ kind: Kind, on board: BoardIndex) {
        (self.source, self.kind, self.board) = (source, kind, board)
    }

    private var place: (BoardIndex, UInt8, UInt64) { (board, ~max(kind.rawValue, Kind.revive.rawValue), source.rawValue) }

    package static func < (left: Self, right: Self) -> Bool { left.place < right.place }
    package static func == (left: Self, right: Self) -> Bool { left.place == right.place }
}
