/// Work that follows from a command, and may take several blocks: mostly a visit to the dependants of one source. Ordered and
/// compared by its place alone: board, rank and source. A board does the last one first.
package struct DeferredWork: Sendable, Comparable {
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
        /// The job was trashed, so its children after `cursor` are cancelled.
        case cancel = 6
        /// A caller has stopped waiting for the job, which is cancelled unless another does.
        case letGo = 7
    }

    /// The board of all work under the old formats.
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
        self.source = source
        self.kind = kind
        self.board = board
    }

    private var place: (BoardIndex, UInt8, UInt64) { (board, ~max(kind.rawValue, Kind.revive.rawValue), source.rawValue) }

    package static func < (left: Self, right: Self) -> Bool { left.place < right.place }
    package static func == (left: Self, right: Self) -> Bool { left.place == right.place }
}
