/// Finds the dependants of a job, and the parts of a batch, among all jobs in memory. It follows from the jobs.
struct Kin: Sendable {
    /// From a parent, or from a range of parts, to a job that was posted after it.
    struct Tie: Sendable, Comparable {
        let board: BoardIndex
        /// A job, or as a group a series of parts.
        let source: DependencySource
        /// The range of the parts; 0 for a job.
        var after: UInt64 = 0
        var through: UInt64 = 0
        /// The posting position of the dependant.
        var position: UInt64 = 0
        var slot = Slot.nowhere

        private var place: (BoardIndex, UInt64, UInt64, UInt64, UInt64) { (board, source.rawValue, after, through, position) }

        static func < (left: Tie, right: Tie) -> Bool { left.place < right.place }
        static func == (left: Tie, right: Tie) -> Bool { left.place == right.place }

        func with(position: UInt64) -> Tie {
            var tie = self
            tie.position = position
            return tie
        }
    }

    struct Part: Sendable, Comparable {
        let part: BatchPart
        var slot = Slot.nowhere

        static func < (left: Part, right: Part) -> Bool {
            (left.part.series, left.part.number) < (right.part.series, right.part.number)
        }

        static func == (left: Part, right: Part) -> Bool { left.part == right.part }
    }

    var ties = SortedPages<Tie>()
    /// The ties of the jobs that still need their parents.
    var pins = SortedPages<Tie>()
    /// For each trashed job with pins, a tie to its whole board.
    var trashed = SortedPages<Tie>()
    var parts = SortedPages<Part>()

    /// The first part of a series after a number.
    func part(after part: BatchPart) -> Part? {
        var location = parts.location(after: Part(part: part))
        return parts.element(from: &location).flatMap { $0.part.series == part.series ? $0 : nil }
    }
}

extension SortedPages<Kin.Tie> {
    /// The next tie with the same source and range.
    func next(after tie: Kin.Tie) -> Kin.Tie? {
        var location = location(after: tie)
        return element(from: &location).flatMap { $0.with(position: tie.position) == tie ? $0 : nil }
    }

    /// A tie without a position for each range that has this part. Looks at no more than `most` ranges, the latest first.
    func ranges(with part: BatchPart, on board: BoardIndex, most: Int = 16) -> [Kin.Tie] {
        var bound = Kin.Tie(board: board, source: .group(part.series))
        bound.after = part.number
        var found: [Kin.Tie] = []
        for _ in 0..<most {
            guard let tie = element(before: location(after: bound)), tie.board == board, tie.source == bound.source else { break }
            bound = tie.with(position: 0)
            if tie.through >= part.number { found.append(bound) }
        }
        return found
    }
}
