import BoardRules

/// How many events there were by board and kind, since the process began. Each node counts all events of the cluster.
struct EventCounts: Sendable {
    /// Boards with lines of their own; a line for each of any number of boards would be more than Prometheus can bear.
    private static let boards = 200
    /// No board can have this name.
    private static let others = "_other"

    private var counts: [String: [JobEvent.Kind: UInt64]] = [:]
    private var totals: [JobEvent.Kind: UInt64] = [:]

    mutating func add(_ event: JobEvent) {
        totals[event.kind, default: 0] += 1
        let isNamed = counts[event.board] != nil || counts.count < Self.boards
        counts[isNamed ? event.board : Self.others, default: [:]][event.kind, default: 0] += 1
    }

    /// Of all boards.
    func total(_ kind: JobEvent.Kind) -> UInt64 { totals[kind] ?? 0 }

    /// In the order of the boards' names. TRASHED is there from zero on: Prometheus sees no increase in the first value of a
    /// series, so the alert would miss many jobs that fail at once.
    var lines: [(board: String, kind: JobEvent.Kind, count: UInt64)] {
        counts.sorted { $0.key < $1.key }.flatMap { board, kinds in
            JobEvent.Kind.allCases.filter { kinds[$0] != nil || $0 == .trashed }.map { (board, $0, kinds[$0] ?? 0) }
        }
    }
}
