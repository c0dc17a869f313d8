import BoardRules

/// The counters of boards as Prometheus text: a line for each of the busiest, and one for all others.
enum BoardMetrics {
    /// A line for each of any number of boards would be more than Prometheus can bear.
    static let most = 200
    /// A board of this name is counted with the others.
    private static let others = "_other"

    /// - Parameter now: for the ages, in milliseconds since 1970.
    static func add(
        _ rows: [BoardsPage.Board], _ labels: [(String, String)], now: JobTimestamp, to text: inout MetricsText
    ) {
        text.head("board_jobs", "gauge", "Jobs by board and state.")
        for board in rows {
            let own = labels + [("board", board.name)]
            text.line("board_jobs", own + [("state", "UNCLAIMED")], Double(board.unclaimed))
            text.line("board_jobs", own + [("state", "CLAIMED")], Double(board.claimed))
            text.line("board_jobs", own + [("state", "TRASHED")], Double(board.trashed))
        }
        text.head("board_ready", "gauge", "Ready jobs by board, including those that their groups hold back.")
        for board in rows { text.line("board_ready", labels + [("board", board.name)], Double(board.ready)) }
        text.head("board_paused", "gauge", "1 if a board's posts, its claims, or some job names are paused.")
        for board in rows {
            let kinds = [
                ("posts", board.stopped.contains(.posts)), ("claims", board.stopped.contains(.claims)),
                ("names", board.pausedNames > 0),
            ]
            for (kind, isPaused) in kinds {
                text.line("board_paused", labels + [("board", board.name), ("what", kind)], isPaused ? 1 : 0)
            }
        }
        let flow: [(name: String, help: String, value: KeyPath<BoardsPage.FlowCounts, UInt64>)] = [
            ("board_groups", "Groups that have jobs, by board.", \.groups),
            ("board_limited", "Ready jobs that their groups hold back, by board.", \.limited),
            ("board_dependent", "Jobs that wait for other jobs, by board.", \.dependent),
            ("board_suspended", "Jobs that wait for a time, a signal or their children, by board.", \.suspended),
            ("board_held", "Jobs that workers couldn't go on with, by board.", \.held),
            ("board_schedules", "Schedules by board.", \.schedules),
        ]
        for (name, help, value) in flow {
            text.head(name, "gauge", help)
            for board in rows { text.line(name, labels + [("board", board.name)], Double(board.flow[keyPath: value])) }
        }
        text.head("board_oldest_ready_seconds", "gauge", "How long a board's longest-waiting ready job has been claimable.")
        for board in rows {
            let age = board.readySince.map { Double(max(0, now.milliseconds - $0.milliseconds)) / 1000 } ?? 0
            text.line("board_oldest_ready_seconds", labels + [("board", board.name)], age)
        }
        text.head("board_longest_running_seconds", "gauge", "How long a board's oldest claim has lasted.")
        for board in rows {
            let age = board.claimedSince.map { Double(max(0, now.milliseconds - $0.milliseconds)) / 1000 } ?? 0
            text.line("board_longest_running_seconds", labels + [("board", board.name)], age)
        }
    }

    /// By name. Those with the most jobs have a row of their own.
    static func rows(_ boards: [BoardsPage.Board]) -> [BoardsPage.Board] {
        guard boards.count > most else { return boards }
        let sorted =
            boards.filter { $0.name != others }.sorted { ($0.size, $1.name) > ($1.size, $0.name) }
            + boards.filter { $0.name == others }
        var rest = BoardsPage.Board(name: others)
        for board in sorted[most...] {
            rest.unclaimed += board.unclaimed
            rest.ready += board.ready
            rest.claimed += board.claimed
            rest.complete += board.complete
            rest.trashed += board.trashed
            rest.stopped.formUnion(board.stopped)
            rest.pausedNames += board.pausedNames
            rest.flow.groups += board.flow.groups
            rest.flow.limited += board.flow.limited
            rest.flow.dependent += board.flow.dependent
            rest.flow.suspended += board.flow.suspended
            rest.flow.held += board.flow.held
            rest.flow.schedules += board.flow.schedules
            if let since = board.readySince { rest.readySince = min(rest.readySince ?? since, since) }
            if let since = board.claimedSince { rest.claimedSince = min(rest.claimedSince ?? since, since) }
        }
        return sorted[..<most].sorted { $0.name < $1.name } + [rest]
    }
}

extension BoardsPage.Board {
    fileprivate var size: UInt64 { unclaimed + claimed + trashed }
}
