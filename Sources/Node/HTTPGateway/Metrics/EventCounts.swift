import BoardRules

/// How many events there were by board and kind, since the process began. Each node counts all events of the cluster.
struct EventCounts: Sendable {
    /// Boards with lines of their own; a line for each of any number of boards would be more than Prometheus can bear.
    private static let boards = 200
    /// A board of this name is counted with the others.
    private static let others = "_other"

    /// By the number of the kind, which may be one that only newer nodes know.
    private typealias Row = [UInt64]
    private static let empty = Row(repeating: 0, count: 256)

    private var counts: [String: Row] = [:]

    /// Looks up a board once for each run of its events.
    mutating func add(_ events: Slice<EventPage>) {
        var rest = events.startIndex..<events.endIndex
        while !rest.isEmpty {
            let board = events.base.board(at: rest.lowerBound)
            let isNamed = counts.count < Self.boards || counts[board] != nil
            Self.count(&rest, in: events.base, of: board, into: &counts[isNamed ? board : Self.others, default: Self.empty])
        }
    }

    private static func count(_ offsets: inout Range<Int>, in page: EventPage, of board: String, into row: inout Row) {
        while let offset = offsets.first, page.board(at: offset) == board {
            row[Int(page.kind(at: offset).rawValue)] += 1
            offsets = offsets.dropFirst()
        }
    }

    /// The number of such events on all boards.
    func total(_ kind: JobEvent.Kind) -> UInt64 { counts.values.reduce(0) { $0 + $1[Int(kind.rawValue)] } }

    /// In the order of the boards' names. TRASHED is there from zero on: Prometheus sees no increase in the first value of a
    /// series, so the alert would miss many jobs that fail at once.
    var lines: [(board: String, kind: JobEvent.Kind, count: UInt64)] {
        counts.sorted { $0.key < $1.key }.flatMap { board, row in
            JobEvent.Kind.allCases.map { (board, $0, row[Int($0.rawValue)]) }.filter { $0.2 > 0 || $0.1 == .trashed }
        }
    }
}
