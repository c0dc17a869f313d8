/// From a parent, or from a range of parts, to a job that was posted after it.
struct ParentLink: Sendable, Comparable {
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

    static func < (left: ParentLink, right: ParentLink) -> Bool { left.place < right.place }
    static func == (left: ParentLink, right: ParentLink) -> Bool { left.place == right.place }

    func with(position: UInt64) -> ParentLink {
        var link = self
        link.position = position
        return link
    }
}

extension SortedPages<ParentLink> {
    /// The next link with the same source and range.
    func next(after link: ParentLink) -> ParentLink? {
        var location = location(after: link)
        return element(from: &location).flatMap { $0.with(position: link.position) == link ? $0 : nil }
    }

    /// A link without a position for each range that has this part. Looks at no more than `most` ranges, the latest first.
    func ranges(with part: BatchPart, on board: BoardIndex, most: Int) -> [ParentLink] {
        var bound = ParentLink(board: board, source: .group(part.series))
        bound.after = part.number
        var found: [ParentLink] = []
        for _ in 0..<most {
            guard let link = element(before: location(after: bound)), link.board == board, link.source == bound.source else {
                break
            }
            bound = link.with(position: 0)
            if link.through >= part.number { found.append(bound) }
        }
        return found
    }
}
