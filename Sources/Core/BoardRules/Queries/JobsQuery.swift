/// Selects the jobs of a listing and the page to return.
public struct JobsQuery: Sendable, Equatable {
    /// In place of a board, for `isStored`: all boards, including removed ones. Needs format 7 and an archive.
    package static let allBoards: String = "*"

    /// The board to list.
    public var board: String
    /// Only jobs that meet this filter. If it names no state: the jobs on the board, unclaimed and claimed.
    public var filter: JobFilter
    /// The maximum number of jobs in the page, 1 to 10,000.
    public var limit: Int
    /// The cursor of the previous page; nil for the first one.
    public var cursor: Cursor?
    /// Lists the most recently posted job first, whatever its priority.
    public var isNewestFirst = false
    /// Lists the complete jobs in the archive with their details and results, the most recently consumed first.
    public var isStored = false
    /// Only jobs whose id starts with these 32 bits.
    package var shortID: UInt32?
    /// The caller needs no details, results, checkpoints or hooks. Nodes of 0.6.0 send them all the same.
    package var isBrief = false

    package var isOfAllBoards: Bool { isStored && board == Self.allBoards }

    /// Creates a query for the jobs of one board that meet a filter.
    public init(board: String, filter: JobFilter, limit: Int = 100, cursor: Cursor? = nil) {
        self.board = board
        self.filter = filter
        self.limit = limit
        self.cursor = cursor
    }

    /// Creates a query for one board.
    /// - Parameters:
    ///   - states: only jobs in these states; empty for all jobs on the board (unclaimed and claimed).
    ///   - owner: only jobs that this owner has claimed.
    ///   - name: only jobs with this name.
    public init(
        board: String, states: JobStates = [], owner: String? = nil, name: String? = nil, limit: Int = 100,
        cursor: Cursor? = nil
    ) {
        let terms = [.state(states), owner.map { .owner($0) }, name.map { .name($0) }] as [JobFilter.Term?]
        self.init(board: board, filter: JobFilter(terms.compactMap(\.self)), limit: limit, cursor: cursor)
    }

    /// Where a listing continues. Only the node that is asked reads its text, and refuses it with `invalid_argument` if no page
    /// of the same filter gave it.
    public struct Cursor: Hashable, Sendable {
        /// The text, to be stored and given back. Its form may change.
        public let text: String

        /// A cursor from its text.
        public init(text: String) {
            self.text = text
        }
    }
}

/// One page of a listing.
public struct JobsPage: Sendable, Equatable {
    /// The jobs, by priority and then posting order. There may be fewer than the limit, or none, although more follow.
    public var jobs: [Job]
    /// Where the next page starts; nil at the end of the listing.
    public var cursor: JobsQuery.Cursor?
    /// The position of the last event that was applied on the node that answered.
    public var position: UInt64
    /// The parts of the archive that this page of stored jobs has skipped, since all nodes have lost them.
    public var lostRanges: [LostRange] = []
    /// How many jobs were examined for this page; nil unless the filter has conditions about details.
    public var scanned: Int?
    /// How many of those had details that couldn't be read, since they are lost, or the job is complete and not `isStored`.
    public var unreadable = 0

    /// Creates a page.
    public init(jobs: [Job], cursor: JobsQuery.Cursor?, position: UInt64) {
        self.jobs = jobs
        self.cursor = cursor
        self.position = position
    }
}
