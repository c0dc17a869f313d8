import DequeModule

/// The purges that some member may not have erased yet. Their marks are in the archive, but a node that was away may come back
/// with a job after all others have dropped its mark. This list is replicated, so it reaches that node in any case.
package struct PurgeLedger: Sendable {
    package struct Purge: Sendable, Equatable {
        package var board: String
        package var job: JobID
        /// It covers the runs of the id that ended before this position.
        package var before: UInt64
        /// The position of the next event when it was applied.
        package var position: UInt64

        package init(board: String, job: JobID, before: UInt64, position: UInt64) {
            self.board = board
            self.job = job
            self.before = before
            self.position = position
        }
    }

    private struct Key: Sendable, Hashable {
        let board: String
        let job: JobID
    }

    /// The name under which `unlisted` has the boards beyond `maxBoards`.
    static let anyBoard = ""
    static let maxBoards = 64

    /// Purges before this position may never have been listed: the format was older, or the archive had no plan.
    package internal(set) var start: UInt64 = 0
    /// In the order of their positions.
    private(set) var purges: Deque<Purge> = []
    /// By board, the positions of the purges that there was no room for.
    var unlisted: [String: Range<UInt64>] = [:]
    private var newest: [Key: UInt64] = [:]

    package init() {}

    func hides(_ job: Job) -> Bool { !purges.isEmpty && job.position < newest[Key(board: job.board, job: job.id)] ?? 0 }

    mutating func add(_ purge: Purge, limit: Int) {
        let key = Key(board: purge.board, job: purge.job)
        guard purge.before > newest[key] ?? 0 else { return }
        newest[key] = purge.before
        purges.append(purge)
        guard purges.count > limit else { return }
        let oldest = removeFirst()
        let name = unlisted[oldest.board] != nil || unlisted.count < Self.maxBoards ? oldest.board : Self.anyBoard
        unlisted[name] = (unlisted[name]?.lowerBound ?? oldest.position)..<oldest.position + 1
    }

    /// Whether `forget` would change anything.
    package func has(before position: UInt64) -> Bool {
        purges.first?.position ?? .max < position || unlisted.values.contains { $0.upperBound <= position }
    }

    mutating func forget(before position: UInt64) {
        while purges.first?.position ?? .max < position { _ = removeFirst() }
        if purges.isEmpty {
            purges = []
            newest = [:]
        }
        unlisted = unlisted.filter { $0.value.upperBound > position }
    }

    private mutating func removeFirst() -> Purge {
        let oldest = purges.removeFirst()
        let key = Key(board: oldest.board, job: oldest.job)
        if newest[key] == oldest.before { newest[key] = nil }
        return oldest
    }

    /// The positions at which there are purges that only marks tell of.
    package var overflow: RangeSet<UInt64> { RangeSet(unlisted.values) }

    /// The positions at which there may be purges that only purge marks record.
    package var uncovered: RangeSet<UInt64> { overflow.union(RangeSet(0..<start)) }

    /// A job of the board that was posted before this position may have been purged at one of these.
    func doubt(on board: String, after lost: RangeSet<UInt64>) -> UInt64 {
        guard !unlisted.isEmpty else { return 0 }
        return RangeSet([unlisted[board], unlisted[Self.anyBoard]].compactMap(\.self)).intersection(lost).ranges.last?.upperBound
            ?? 0
    }
}
