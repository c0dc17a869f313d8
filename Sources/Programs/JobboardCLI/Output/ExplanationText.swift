import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// Explanations in words, one line for each fact.
enum ExplanationText {
    static func text(of explanation: JobExplanation, now: JobTimestamp) -> String {
        var lines = [verdict(explanation.verdict)]
        lines += explanation.reasons.map { "  " + self.reason($0, now) }
        lines += explanation.restoreWarnings.map { "if restored     " + $0 }
        lines += explanation.purgeWarnings.map { "if purged       " + $0 }
        if let ahead = explanation.ahead {
            let least = explanation.isAheadExact ? "" : "at least "
            lines.append("jobs ahead      \(least)\(ahead)")
        }
        if explanation.ahead != nil { lines.append("waiting claims  \(explanation.waitingClaims)") }
        lines.append("last claim      \(lastClaim(explanation.lastClaim, now))")
        return joined(lines)
    }

    static func text(of explanation: ClaimExplanation, now: JobTimestamp) -> String {
        var lines: [String] = []
        if let job = explanation.job {
            lines.append("It would get job \(job.id), \(job.name), \(job.priority.name).")
        } else {
            lines.append(
                explanation.isComplete
                    ? "It would get nothing." : "None of the first jobs matches; a real claim may find one further back."
            )
        }
        lines += explanation.reasons.map { "  " + self.reason($0, now) }
        lines.append("waiting claims  \(explanation.waitingClaims)")
        lines.append("last claim      \(lastClaim(explanation.lastClaim, now))")
        return joined(lines)
    }

    /// Prints one JSON value on a line.
    static func writeJSON(_ write: (inout JSONWriter) -> Void) throws(CommandFailure) {
        var writer = JSONWriter()
        write(&writer)
        writer.endLine()
        try Console.write(writer.bytes)
    }

    private static func verdict(_ verdict: JobExplanation.Verdict) -> String {
        switch verdict {
        case .ready: "It can be claimed now."
        case .waiting: "It can't be claimed yet."
        case .claimed: "It is claimed."
        case .ended: "It has left the board."
        }
    }

    static func reason(_ reason: WaitReason, _ now: JobTimestamp) -> String {
        let until = reason.until.map { " until \(RFC3339.text($0)), \(span(from: now, to: $0))" } ?? ""
        let jobs = reason.jobs ?? 0
        let group = reason.text ?? ""
        let others = reason.waitsFor.isEmpty ? "" : ": " + reason.waitsFor.map(\.description).joined(separator: " ")
        let since = reason.since.map { " since \(RFC3339.text($0))" } ?? ""
        let name = reason.text ?? ""
        switch reason.kind {
        case .sleep: return "sleep: it has slept in step \(name)" + since + "," + until
        case .signal: return "signal: it has waited for \(name)" + since + (until.isEmpty ? "" : "," + until)
        case .children: return "children: it has waited for \(jobs)\(since), the first in step \(name)" + others
        case .suspended: return "suspended: \(jobs) of the board's jobs wait for a time, a signal or children"
        case .needsNewerWorker:
            let subject = reason.jobs == nil ? "it has" : "\(jobs) of the board's jobs have"
            return "needs_newer_worker: \(subject) steps that the board's older workers would misread"
        case .detailsLost:
            let subject = reason.jobs == nil ? "its details" : "the details of \(jobs) of the board's jobs"
            return "details_lost: no reachable node has \(subject); "
                + "start the nodes that are down, or cancel and purge what is held"
        case .held: return "held: \(name); it is offered again" + (until.isEmpty ? " now" : " after a pause" + until)
        case .stepBackoff:
            return "step_backoff: attempt \(reason.failures ?? 0) of step \(reason.name ?? "") has failed with \(name); it waits"
                + until
        case .descendantFailing: return failing(reason, now)
        case .cancelledRun: return "cancelled_run: it waits for a cancelled run to end, at most" + until
        case .memory: return "memory: there is little left, so the workflows that have begun go first"
        case .delayed where reason.jobs != nil:
            return "delayed: \(jobs) of the board's jobs" + (until.isEmpty ? "" : ", the first" + until)
        case .delayed: return "delayed" + until
        case .backoff: return "backoff: waiting after \(reason.failures ?? 0) failures or lost claims" + until
        case .paused: return "paused" + until + (reason.text.map { ": \($0)" } ?? "")
        case .claimed where reason.jobs != nil: return "claimed: \(jobs) of the board's jobs"
        case .claimed:
            let end = reason.session.map { " for as long as session \($0) is open" } ?? " with a lease" + until
            return "claimed: by \(reason.owner ?? "a worker"), fence \(reason.fence ?? 0)," + end
        case .groupLimit where reason.text == nil: return "group_limit: their groups hold back \(jobs) of the board's jobs"
        case .groupLimit: return "group_limit: group \(group) is at its limit with \(jobs) running" + others
        case .groupRate: return "group_rate: group \(group) has used up its rate" + until
        case .groupOrder: return "group_order: group \(group) is fifo, and an older job goes first" + others
        case .groupPaused:
            return "group_paused: group \(reason.name ?? "") is paused" + until + (reason.text.map { ": \($0)" } ?? "")
        case .sharedLimit: return "shared_limit: groups '\(group)' are together at their limit with \(jobs) running"
        case .sharedRate: return "shared_rate: groups '\(group)' have used up the rate that they share" + until
        case .olderVersion: return "older_version: it waits for the runs and on_trash jobs of earlier jobs with its key" + others
        case .after where reason.text != nil:
            return "after: group \(group) has " + (jobs == 0 ? "jobs in the trash" : "\(jobs) jobs left") + others
        case .after where reason.jobs != nil: return "after: \(jobs) of the board's jobs wait for others"
        case .after: return "after: it waits for jobs that are not complete" + others
        case .complete: return "complete: it was consumed"
        case .trashed: return "trashed" + (reason.text.map { ": \($0)" } ?? "")
        case .noClaimWaits: return "no_claim_waits: no worker is waiting for such a job"
        case .otherJobs: return "other_jobs: \(jobs) of the board's jobs can be claimed, but not with this name or priority"
        case .noJobs: return "no_jobs: the board has no jobs"
        // Also what newer nodes say.
        default: return reason.kind.rawValue + until + (reason.text.map { ": \($0)" } ?? "")
        }
    }

    private static func failing(_ reason: WaitReason, _ now: JobTimestamp) -> String {
        let job = "\(reason.name ?? "job") \(reason.waitsFor.first?.description ?? "") on \(reason.board ?? "")"
        let times = reason.failures == 1 ? "once" : "\(reason.failures ?? 0) times"
        let next = reason.until.map { "; next try \(RFC3339.text($0)), \(span(from: now, to: $0))" } ?? ""
        let error = reason.text.map(FailureText.summary(of:))
        return "descendant_failing: \(job) has failed \(times)\(next): \(error ?? "no reason given")"
    }

    private static func span(from now: JobTimestamp, to end: JobTimestamp) -> String {
        end > now ? "in \(DurationText.say(milliseconds: end.milliseconds - now.milliseconds))" : "which has passed"
    }

    private static func lastClaim(_ time: JobTimestamp?, _ now: JobTimestamp) -> String {
        time.map { "\(DurationText.say(milliseconds: now.milliseconds - $0.milliseconds)) ago" } ?? "never"
    }

    private static func joined(_ lines: [String]) -> String {
        lines.map { Console.printable($0) + "\n" }.joined()
    }
}
