import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// The fields of one job that have a value, one per line.
enum JobCard {
    /// The first and the last lines. The other fields of `JobField.outputs` go between them.
    private static let first = [
        "uuid", "board", "name", "state", "priority", "lease_or_age", "suspended", "held", "owner", "fence", "lease_until",
        "session", "claimed_on", "not_before",
        "expires_on", "key", "key_until", "book", "created_on", "last_modified", "position", "claims", "failures", "lost_claims",
        "last_failure", "tags", "progress", "last_progress",
    ]
    private static let last = ["details", "checkpoint", "steps", "signals", "result", "follow_ups"]
    /// Other labels are the key with spaces for its underscores.
    private static let labels = [
        "traceparent": "trace", "follow_ups": "follow-ups", "suspended": "waits for", "signals": "inbox",
    ]
    private static let labelWidth = 15

    static func text(of job: Job, now: JobTimestamp) -> String {
        var values: [String: String] = [:]
        for field in JobField.outputs { values[field.key] = field.value(of: job).flatMap(text(of:)) }
        values["lease_or_age"] = JobRow.times(of: job, now: now)
        // A counter shares its line with its limit.
        for key in ["max_failures", "max_failures_is_default", "overcome_failures", "max_lost_claims"] { values[key] = nil }
        for key in ["steps_version", "step_failures"] { values[key] = nil }
        values["failures"] = job.failures + job.stepFailures > 0 || job.maxFailures != nil ? failures(of: job) : nil
        let lostLimit = job.maxLostClaims ?? NewJob.defaultMaxLostClaims
        values["lost_claims"] = job.lostClaims > 0 || job.maxLostClaims != nil ? count(job.lostClaims, of: lostLimit) : nil
        values["suspended"] = job.suspension.map { StepText.waitAtLength($0, now: now) }
        values["held"] = job.hold.map(StepText.text(of:))
        values["called_by"] = job.calledBy.map(StepText.text(of:))
        var lines = values.mapValues { [$0] }
        lines["last_failure"] = job.lastFailure.map(FailureText.lines(of:))
        lines["steps"] = StepText.lines(of: job.steps)
        lines["signals"] = StepText.lines(of: job.signals)

        let others = JobField.outputs.map(\.key).filter { !first.contains($0) && !last.contains($0) }
        return (first + others + last).flatMap { key in
            lines[key, default: []].enumerated().map { line($0.offset == 0 ? key : "", $0.element) }
        }.joined()
    }

    private static func line(_ key: String, _ value: String) -> String {
        let label = labels[key] ?? key.split(separator: "_").joined(separator: " ")
        return label + String(repeating: " ", count: max(1, labelWidth - label.count)) + Console.printable(value) + "\n"
    }

    private static func failures(of job: Job) -> String {
        guard job.stepFailures > 0 else { return ownFailures(of: job) }
        let own = job.failures > 0 || job.maxFailures != nil ? "; outside steps \(ownFailures(of: job))" : ""
        return "\(job.failures + job.stepFailures) (in steps \(job.stepFailures)\(own))"
    }

    private static func ownFailures(of job: Job) -> String {
        guard job.overcomeFailures > 0 else { return count(job.failures, of: job.maxFailures) }
        let recent = job.failures - job.overcomeFailures
        guard job.isMaxFailuresDefault else {
            return "\(count(job.failures, of: job.maxFailures)), \(recent) since its last step"
        }
        return "\(job.failures), and \(count(recent, of: job.maxFailures)) since its last step"
    }

    /// A limit of 0 means none.
    private static func count(_ count: Int, of limit: Int?) -> String {
        guard let limit, limit > 0 else { return "\(count)" }
        return "\(count) of \(limit)"
    }

    private static func text(of value: JobField.Value) -> String? {
        switch value {
        case .text(let text): text
        case .number(let number): number.map { "\($0)" }
        case .time(let time): time.map(RFC3339.text)
        case .json(let json): json.flatMap { $0.isEmpty ? nil : String(decoding: $0, as: UTF8.self) }
        case .book(let book): book.map { "\($0.uuid) \($0.name)" }
        case .texts(let texts): texts.isEmpty ? nil : texts.joined(separator: " ")
        case .uuids(let ids): ids.isEmpty ? nil : ids.map(\.description).joined(separator: " ")
        case .flag(let flag): "\(flag)"
        }
    }
}
