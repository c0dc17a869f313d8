import BoardRules
import CommandSupport
import WireFormat

/// Steps, signals and suspensions in words. The texts contain users' words, so they must be made printable.
enum StepText {
    /// The most steps or signals on a job's card.
    private static let maxLines = 20

    /// What a suspended job waits for, and for how long it has.
    static func wait(_ suspension: JobSuspension, now: JobTimestamp) -> String {
        let others = suspension.count > 1 ? " \(suspension.needsAll ? "and" : "or") \(suspension.count - 1) more" : ""
        let length = DurationText.say(milliseconds: max(0, now.milliseconds - suspension.since.milliseconds))
        return "\(subject(of: suspension.step))\(others), for \(length)"
    }

    /// The same with its times.
    static func waitAtLength(_ suspension: JobSuspension, now: JobTimestamp) -> String {
        "\(wait(suspension, now: now)) since \(RFC3339.text(suspension.since))\(deadline(of: suspension.step))"
    }

    /// The last steps, each in a line.
    static func lines(of steps: [JobStep]) -> [String] {
        let rows = ShownStep.fold(steps)
        let earlier = rows.count > maxLines ? ["\(rows.count - maxLines) earlier ones; see 'jobboard steps'"] : []
        return earlier + rows.suffix(maxLines).map(line(of:))
    }

    static func text(of hold: WorkflowHold) -> String {
        "\(hold.reason) (since \(RFC3339.text(hold.since)), \(hold.count == 1 ? "once" : "\(hold.count) times"))"
    }

    /// The oldest signals, each in a line.
    static func lines(of signals: [JobSignal]) -> [String] {
        let later = signals.count > maxLines ? ["\(signals.count - maxLines) later ones; see -o json"] : []
        return signals.prefix(maxLines).map { signal in
            "\(signal.name): sent \(RFC3339.text(signal.sentOn))" + (signal.value.isEmpty ? "" : ", " + excerpt(signal.value))
        } + later
    }

    static func text(of link: JobLink) -> String { "\(link.id) on \(link.board)" }

    /// The start of a value, which may have a megabyte.
    static func excerpt(_ json: [UInt8]) -> String {
        TextTable.printable(String(decoding: json.prefix(8 * TextTable.widest), as: UTF8.self))
    }

    private static func line(of row: ShownStep) -> String {
        let step = row.step
        let kind = row.kind == .value ? "" : "\(step.kind.name) "
        let subject: String? = step.child.map(text(of:)) ?? (step.signal == step.name ? nil : step.signal)
        var line = "\(row.name): \(kind)\(subject.map { $0 + " " } ?? "")\(row.state)"
        if row.kind == .value, !row.isRetrying, let took = row.took { line += " in \(took)" }
        if let attempts = row.attempts { line += " after \(PostingTally.count(attempts, "attempt"))" }
        if step.state == .pending { line += deadline(of: step) }
        return step.value.isEmpty ? line : "\(line), \(excerpt(step.value))"
    }

    /// A suspension has only the name of an attempt's sleep.
    private static func subject(of step: JobStep) -> String {
        guard step.kind == .sleep, step.name.hasPrefix(JobStep.attemptMark) else {
            return "\(step.kind.name) \(step.signal ?? step.name)"
        }
        let name = step.name.dropFirst(JobStep.attemptMark.count)
        return "next attempt of \(name[..<(name.lastIndex(of: ":") ?? name.endIndex)])"
    }

    private static func deadline(of step: JobStep) -> String { step.until.map { ", until \(RFC3339.text($0))" } ?? "" }
}

extension JobEvent {
    /// The cell of the column FAILURE, in which the name of a signal or a step must not look like one.
    var remark: String { step.map { "(step \($0))" } ?? (kind == .signalled ? "(signal \(failure ?? ""))" : failure ?? "") }
}
