import BoardRules
import CommandSupport
import WireFormat

/// Prints schedules and their times in the chosen format.
enum SchedulePrinter {
    static func print(_ schedules: [ScheduleStatus], _ format: OutputFormat) throws(CommandFailure) {
        let columns: [TextTable.Column] = [
            .init("SCHEDULE", .left, .cut), .init("WHEN", .left, .cut), .init("JOB", .left, .optional), .init("NEXT"),
            .init("RUNS", .right), .init("MISSED", .right, .optional), .init("SKIPPED", .right, .optional),
            .init("LAST OUTCOME"), .init("LAST SUCCESS", .left, .optional), .init("UNFINISHED"),
        ]
        try RowPrinter.print(schedules, format, columns: columns, id: { $0.schedule.name }, json: { $0.write($1) }) { status in
            [
                status.schedule.name, text(of: status.schedule.timing), status.schedule.job.name, next(of: status),
                "\(status.runs)", "\(status.missed)", "\(status.skipped)", status.lastOutcome?.kind.name ?? "",
                status.lastSuccess.map(RFC3339.text) ?? "",
                status.live == 0 ? "" : "\(status.live)\(isPilingUp(status) ? ", piling up" : "")",
            ]
        }
    }

    static func print(_ status: ScheduleStatus, _ format: OutputFormat) throws(CommandFailure) {
        let schedule = status.schedule
        var job = JSONWriter()
        job.write(ScheduledJob(schedule.job))
        let outcome: String? = status.lastOutcome.map { "\($0.kind.name) at \(RFC3339.text($0.time)), job \($0.job)" }
        let success: String? = status.lastSuccess.map(RFC3339.text)
        let fields: RowPrinter.Card = [
            ("schedule", schedule.name), ("when", text(of: schedule.timing)), ("next", next(of: status)),
            ("problem", status.problem ?? (isPilingUp(status) ? "its jobs are piling up; is a worker taking them?" : nil)),
            ("overlap", schedule.overlap.name), ("catch up", schedule.catchUp.name),
            ("jitter", schedule.jitter == .zero ? nil : FilterAge.text(of: schedule.jitterMilliseconds)),
            ("last run", status.lastRun.map(RFC3339.text)), ("last outcome", outcome), ("last success", success),
            ("runs", "\(status.runs) posted, \(status.live) not ended, \(status.missed) missed, \(status.skipped) skipped"),
            ("job", String(decoding: job.bytes, as: UTF8.self)),
        ]
        try RowPrinter.printOne(fields, format, id: schedule.name) { $0.write(status) }
    }

    static func print(_ times: ScheduleTimes, _ format: OutputFormat) throws(CommandFailure) {
        if let warning = times.warning { Console.note(warning) }
        let rows = zip(times.times, times.offsets).map { (utc: RFC3339.text($0), local: local($0, offset: $1)) }
        try RowPrinter.print(rows, format, columns: [.init("LOCAL"), .init("UTC")], id: { $0.utc }) { json, row in
            json.beginObject()
            json.field("time", row.utc)
            json.field("local", row.local)
            json.endObject()
        } cells: {
            [$0.local, $0.utc]
        }
    }

    /// Such as `2026-03-29T03:00:00+02:00`.
    private static func local(_ time: JobTimestamp, offset: Int) -> String {
        let clock = RFC3339.text(time.adding(milliseconds: Int64(clamping: offset) * 1000)).dropLast(5)
        let zone = RFC3339.text(JobTimestamp(milliseconds: Int64(clamping: offset.magnitude) * 1000)).dropFirst(11).prefix(5)
        return "\(clock)\(offset < 0 ? "-" : "+")\(zone)"
    }

    /// As in the console: several jobs are unfinished, and none has succeeded for as many intervals.
    private static func isPilingUp(_ status: ScheduleStatus) -> Bool {
        let pile: Int64 = 3
        guard status.live >= pile, let next = status.next, let last = status.lastRun else { return false }
        guard let success = status.lastSuccess else { return true }
        return JobTimestamp.now >= success.adding(milliseconds: pile * (next.milliseconds - last.milliseconds))
    }

    private static func next(of status: ScheduleStatus) -> String {
        status.isPaused ? "paused" : status.problem != nil ? "stuck" : status.next.map(RFC3339.text) ?? "-"
    }

    private static func text(of timing: Schedule.Timing) -> String {
        switch timing {
        case .cron(let text, let zone): "\(text) (\(zone))"
        case .every(let interval): "every \(FilterAge.text(of: interval.clampedMilliseconds))"
        }
    }
}
