import CommandSupport
import Jobboard
import BoardRules

/// A job as a row of a table.
enum JobRow {
    static let columns: [TextTable.Column] = [
        .init("UUID"), .init("NAME", .left, .cut), .init("STATE"), .init("PRIORITY", .left, .optional),
        .init("OWNER", .left, .cut), .init("FENCE", .right, .optional), .init("LEASE/AGE"), .init("WAITS FOR", .left, .cut),
        .init("PROGRESS", .left, .optional),
        .init("FAILURES", .right), .init("LAST FAILURE", .left, .cut),
    ]

    static let resultColumns: [TextTable.Column] = [
        .init("UUID"), .init("NAME", .left, .cut), .init("STATE"), .init("RESULT", .left, .cut),
        .init("LAST FAILURE", .left, .cut),
    ]

    static func resultCells(of job: Job) -> [String] {
        guard !job.isGone else { return ["\(job.id)", "-", "GONE", "", ""] }
        // A table keeps all its rows, and shows only the start of a cell.
        let result = String(decoding: (job.result ?? []).prefix(8 * TextTable.widest), as: UTF8.self)
        return ["\(job.id)", job.name, job.state.name, result, lastFailure(of: job)]
    }

    /// `isRead`: the job comes from a read. The answer to a write is also partial if the token may not read the details.
    static func cells(of job: Job, now: JobTimestamp, isRead: Bool = false) -> [String] {
        guard !job.isGone else {
            return ["\(job.id)", "-", "GONE", "-", job.owner ?? "-", job.fence.map(String.init) ?? "-", "-", "", "", "", ""]
        }
        let isHeld: Bool = isRead && job.isPartial && job.state == .unclaimed
        let hold: String? = job.hold.map { "held: \($0.reason)" }
        let wait: String? = isHeld ? "its lost details" : hold ?? job.suspension.map { StepText.wait($0, now: now) }
        let progress: [UInt8]? = job.progress ?? job.lastProgress
        return [
            "\(job.id)", job.name, job.state.name, job.priority.name, job.owner ?? "-", job.fence.map(String.init) ?? "-",
            isRead ? times(of: job, now: now) : time(of: job, now: now), wait ?? "", StepText.excerpt(progress ?? []),
            failures(of: job), lastFailure(of: job),
        ]
    }

    private static func lastFailure(of job: Job) -> String { FailureText.summary(of: job.lastFailure ?? "") }

    /// How often the job has failed, and how often it may; empty if it never has. The limit is not about its steps' failures.
    static func failures(of job: Job) -> String {
        guard job.stepFailures == 0 else { return "\(job.failures + job.stepFailures)" }
        return job.failures == 0 ? "" : "\(job.failures)" + (job.maxFailures.map { " of \($0)" } ?? "")
    }

    /// `time`, after how long a claimed job has run.
    static func times(of job: Job, now: JobTimestamp) -> String {
        guard let start = job.claimedOn else { return time(of: job, now: now) }
        let run = DurationText.say(milliseconds: max(0, now.milliseconds - start.milliseconds))
        return "ran \(run), \(time(of: job, now: now))"
    }

    /// The most useful time: what is left of the lease, else of the delay, else the job's age. For a claim without a lease, the
    /// session that owns it.
    static func time(of job: Job, now: JobTimestamp) -> String {
        if let end = job.leaseUntil {
            let left = end.milliseconds - now.milliseconds
            return left > 0 ? "\(DurationText.say(milliseconds: left)) left" : "lease expired"
        }
        if let session = job.session { return "session \(session)" }
        if job.state == .unclaimed, let start = job.notBefore, start > now {
            return "in \(DurationText.say(milliseconds: start.milliseconds - now.milliseconds))"
        }
        return "\(DurationText.say(milliseconds: now.milliseconds - job.createdOn.milliseconds)) old"
    }
}
