import ArgumentParser
import BoardRules
import CommandSupport
import WireFormat

/// How a step is retried.
struct AttemptOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The most attempts. Default: the job's max failures, or 20.", valueName: "number"))
    var attempts: Int?

    @Option(
        help: ArgumentHelp(
            "The delay after the first attempt. Later ones double. Default: the board's backoff.",
            valueName: "duration"))
    var backoff: Duration?

    @Option(help: ArgumentHelp("The longest delay. Default: 5m, or --backoff if that is longer.", valueName: "duration"))
    var longestBackoff: Duration?

    @Option(
        help: ArgumentHelp(
            "Stop an attempt after this long. Default: the worker's --max-run.", valueName: "duration")
    )
    var maxRun: Duration?

    @Option(help: ArgumentHelp("Don't retry after these exit codes, such as 3,4.", valueName: "numbers"))
    var rejectOn: NumberList?

    @Option(help: ArgumentHelp("Kill a stopped attempt that lasts this much longer.", valueName: "duration"))
    var grace: Duration = .seconds(60)

    func validate() throws {
        if let attempts, attempts < 1 { throw ValidationError("--attempts must be at least 1") }
        if let maxRun, maxRun <= .zero { throw ValidationError("--max-run must be greater than 0") }
        if rejectOn?.numbers.contains(where: { $0 > 255 }) == true { throw ValidationError("an exit code is at most 255") }
        if let longestBackoff, backoff.map({ $0 > longestBackoff }) ?? true {
            throw ValidationError("--longest-backoff requires a --backoff that is not longer")
        }
    }

    /// `earlier`: how many attempts have failed before this one.
    func isLast(_ outcome: StepProcess.Outcome, earlier: Int, of job: Job) -> Bool {
        if case .exited(let code) = outcome.end, outcome.exceeded == nil, rejectOn?.numbers.contains(Int(code)) == true {
            return true
        }
        return earlier + 1 >= attempts ?? job.maxFailures ?? 20
    }

    /// In milliseconds; nil for the board's backoff. As there, it is up to a quarter shorter.
    func delay(earlier: Int) -> UInt64? {
        guard let backoff else { return nil }
        let first = UInt64(backoff.inMilliseconds)
        let longest = UInt64((longestBackoff ?? max(backoff, .seconds(300))).inMilliseconds)
        let full: UInt64 = min(first << min(earlier, first.leadingZeroBitCount), longest)
        return full - UInt64.random(in: 0...(full / 4))
    }
}

extension StepProcess.Outcome {
    var failure: String {
        var reason: String = exceeded.map { "ran longer than \($0.defaultValueDescription)" } ?? end.text
        if wasKilled, exceeded != nil { reason = "outcome unknown: \(reason), and was killed" }
        return lastErrorLines.last.map { "\(reason): \($0)" } ?? reason
    }

    /// The end of standard error, if it says more than `failure`. Stacks must never fill a job.
    private func stack(in job: Job) -> String? {
        guard lastErrorLines.count > 1, job.stepList.bytes < 1 << 20 else { return nil }
        var lines = lastErrorLines[...]
        while lines.reduce(0, { $0 + $1.utf8.count + 1 }) > 4 << 10 { lines.removeFirst() }
        return lines.joined(separator: "\n")
    }

    /// The failure as its step records it.
    func errorJSON(in job: Job) -> [UInt8] {
        var writer = JSONWriter()
        writer.beginObject()
        writer.field("type", exceeded == nil ? "CommandFailed" : "Timeout")
        writer.field("message", failure)
        if case .exited(let code) = end {
            writer.key("details")
            writer.beginObject()
            writer.field("exit_code", UInt64(code))
            writer.endObject()
        }
        if let stack = stack(in: job) { writer.field("stack", stack) }
        writer.endObject()
        return writer.bytes
    }
}
