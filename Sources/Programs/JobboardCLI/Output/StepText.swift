import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// Steps, signals and suspensions in words. The texts contain users' words, so they must be made printable.
enum StepText {
    /// The most steps or signals on a job's card.
    private static let maxLines = 20
    /// The most earlier attempts of one step there.
    private static let maxAttempts = 3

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
        return earlier
            + rows.suffix(maxLines).flatMap { row in
                [line(of: row)] + row.earlierAttempts.suffix(maxAttempts).map { "\($0.name): \(value(of: $0.step))" }
            }
    }

    static func text(of hold: WorkflowHold) -> String {
        "\(hold.reason) (since \(RFC3339.text(hold.since)), \(hold.count == 1 ? "once" : "\(hold.count) times"))"
    }

    /// The oldest signals, each in a line.
    static func lines(of signals: [JobSignal]) -> [String] {
        let later = signals.count > maxLines ? ["\(signals.count - maxLines) later ones; see -o json"] : []
        return signals.prefix(maxLines).map { signal in
            "\(signal.name): sent \(RFC3339.text(signal.sentOn))\(note(on: signal.request))"
                + (signal.value.isEmpty ? "" : ", " + excerpt(signal.value))
        } + later
    }

    static func text(of link: JobLink) -> String { "\(link.id) on \(link.board)" }

    /// The start of a value, which may have a megabyte. Of a failed child's traceback, it is the error.
    static func excerpt(_ json: [UInt8]) -> String {
        if json.dropFirst().starts(with: FailureText.traceback.utf8), let text = (try? JSONReader.read(json))?.string {
            return TextTable.printable(FailureText.summary(of: text))
        }
        return TextTable.printable(String(decoding: json.prefix(8 * TextTable.widest), as: UTF8.self))
    }

    /// The start of a step's value. Of an error, it is the type and the message, which an excerpt of the JSON would hardly reach.
    static func value(of step: JobStep) -> String {
        guard step.attemptOf != nil || step.kind == .value && step.state == .failed,
            let members = (try? JSONReader.read(step.value))?.members
        else { return excerpt(step.value) }
        let texts: [String] = ["type", "message"].compactMap { key in members.first { $0.name == key }?.value.string }
        let parts: [String] = texts.filter { !$0.isEmpty }
        return parts.isEmpty ? excerpt(step.value) : TextTable.printable(parts.joined(separator: ": "))
    }

    private static func line(of row: ShownStep) -> String {
        let step = row.step
        let kind = row.kind == .value ? "" : "\(step.kind.name) "
        let subject: String? = step.child.map(text(of:)) ?? (step.signal == step.name ? nil : step.signal)
        var line = "\(row.name): \(kind)\(subject.map { $0 + " " } ?? "")\(row.state)"
        if row.kind == .value, !row.isRetrying, let took = row.took { line += " in \(took)" }
        if let attempts = row.attempts { line += " after \(PostingTally.count(attempts, "attempt"))" }
        if step.state == .pending { line += deadline(of: step) }
        line += note(on: step.request)
        return step.value.isEmpty ? line : "\(line), \(value(of: step))"
    }

    private static func note(on request: String?) -> String { request.map { ", request \($0)" } ?? "" }

    /// A suspension has only the name of an attempt's sleep.
    private static func subject(of step: JobStep) -> String {
        guard step.kind == .sleep, step.name.hasPrefix(JobStep.attemptPrefix) else {
            return "\(step.kind.name) \(step.signal ?? step.name)"
        }
        let name = step.name.dropFirst(JobStep.attemptPrefix.count)
        return "next attempt of \(name[..<(name.lastIndex(of: ":") ?? name.endIndex)])"
    }

    private static func deadline(of step: JobStep) -> String { step.until.map { ", until \(RFC3339.text($0))" } ?? "" }
}

extension JobEvent {
    /// The cell of the column FAILURE, in which the name of a signal or a step must not look like one.
    var remark: String {
        if let step { return "(step \(step))" }
        guard kind == .signalled else { return FailureText.summary(of: failure ?? "") }
        // Erasing a job removes the name.
        return failure.flatMap { $0.isEmpty ? nil : "(signal \($0))" } ?? ""
    }
}
