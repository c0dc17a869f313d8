import BoardRules
import Jobboard

/// How the schedules that are not paused are doing, as Prometheus text.
struct ScheduleMetrics: Sendable {
    /// A sample reads at most this many schedules, from as many boards as `BoardMetrics` has rows for.
    private static let most = 1000
    /// A schedule comes with its job's details.
    private static let maxBytes = 8 << 20

    var rows: [(board: String, status: ScheduleStatus)] = []
    /// The number of schedules beyond those bounds.
    var omitted = 0

    /// Nil if the node did not answer.
    static func read(_ boards: [BoardsPage.Board], _ client: BoardClient) async -> ScheduleMetrics? {
        var sample = ScheduleMetrics()
        var count = 0
        var bytes = 0
        for board in boards.filter({ $0.flow.schedules > 0 }).prefix(BoardMetrics.most) {
            let flow = client.near.flowControl(board: board.name, consistency: .stale)
            var next: String? = ""
            while let cursor = next, count < most, bytes < maxBytes {
                guard let page = try? await flow.schedules(limit: most - count, cursor: cursor) else { return nil }
                for status in page.schedules {
                    count = count + 1
                    bytes = bytes + status.schedule.cost
                    if !status.isPaused { sample.rows.append((board: board.name, status: status)) }
                }
                next = page.cursor
            }
        }
        let all = boards.reduce(0) { $0 + Int(clamping: $1.flow.schedules) }
        sample.omitted = max(0, all - count)
        return sample
    }

    func add(_ labels: [(String, String)], to text: inout MetricsText) {
        func series(_ name: String, _ kind: String, _ help: String, _ value: (ScheduleStatus) -> Double) {
            text.head(name, kind, help)
            for (board, status) in rows {
                text.line(name, labels + [("board", board), ("schedule", status.schedule.name)], value(status))
            }
        }
        series("schedule_missed_total", "counter", "Runs that were too late, or that the board refused.") { Double($0.missed) }
        series("schedule_skipped_total", "counter", "Runs left out since an earlier one had not ended.") { Double($0.skipped) }
        series("schedule_unfinished_jobs", "gauge", "A schedule's unclaimed and claimed jobs.") { Double($0.live) }
        series("schedule_last_outcome", "gauge", "How an attempt last ended: 0 none, 1 complete, 2 failed, 3 trashed.") {
            status in
            status.lastOutcome.map { Double($0.kind.rawValue) + 1 } ?? 0
        }
        series("schedule_last_success_timestamp_seconds", "gauge", "When a run was last consumed; 0 for never.") { status in
            Double((status.lastSuccess?.milliseconds ?? 0) / 1000)
        }
        text.head("schedules_omitted", "gauge", "Schedules without series of their own, because there are too many.")
        text.line("schedules_omitted", labels, Double(omitted))
    }
}
