import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// Names the command that does what was meant, if a command about one job can't.
enum JobHints {
    /// Nil unless the job expires before its delay ends.
    static func expiry(of job: Job) -> String? {
        guard job.expiresUnseen else { return nil }
        return "job \(job.id) will never run: it expires before its delay ends, since --expires-after counts from the post; "
            + "post it with a longer one, or run it now: \(job.command("set", "--now"))"
    }

    /// Nil unless the job's `on_trash` job could still undo what a restored job does.
    static func unfinishedHook(of job: Job, _ client: JobboardClient) async -> String? {
        guard job.state == .trashed, let id = job.onTrashJob, let hook = try? await client.job(id, board: job.board),
            hook.state == .unclaimed || hook.state == .claimed
        else { return nil }
        return "the on_trash job \(id) has yet to \(hook.state == .claimed ? "finish" : "run"), and may undo what the restored "
            + "job does; wait for it: \(hook.command("wait")); or cancel it: \(hook.command("cancel"))"
    }

    /// Without a reset, such a restore is refused, and its error says the same.
    static func warning(beforeRestoring id: JobID, on board: String, _ reset: StepReset?, _ client: JobboardClient) async
        -> String?
    {
        guard reset != nil, let job = try? await client.job(id, board: board) else { return nil }
        return await unfinishedHook(of: job, client)
    }

    static func wayToEndBackoff(of id: JobID, on board: String) -> String {
        "to try its step again now: " + Suggestion.command(["set", "\(id)", "--now"], board: board)
    }

    /// The end of the error for consuming a job that has no owner.
    static func wayToConsume(_ job: Job, as worker: String) -> String {
        guard job.state == .unclaimed, !job.isStillDelayed else { return "" }
        return "; claim it first: \(job.command("claim", "--who=\(worker)"))"
    }

    /// Nil unless a key has merged the post into a job with other details. `isRepeatable`: the command reads no input.
    static func merge(of new: NewJob, into posted: PostedJob, isRepeatable: Bool) -> String? {
        let job = posted.job
        guard posted.duplicate, new.key != nil, !job.isPartial, !job.isGone, !job.details.isEmpty, !new.details.isEmpty,
            JSONSyntax.compacted(job.details) != JSONSyntax.compacted(new.details)
        else { return nil }
        let text = "nothing was posted: job \(job.id) holds this key, and keeps its other details"
        guard job.state == .unclaimed, job.name.hasSameBytes(as: new.name) else { return text }
        let command = Suggestion.retyped { $0.insert(contentsOf: ["--on-conflict", "replace"], at: 1) }
        return text + "; to replace them"
            + (isRepeatable && command.count <= 500 ? ": \(command)" : ", add --on-conflict replace")
    }

    /// Runs `change`. If the job's state stands in its way, the error says what to do. `action` is nil for a claim.
    static func explaining(
        _ action: BulkAction?, _ id: JobID, as worker: String?, _ client: JobboardClient, change: () async throws -> Job
    ) async throws -> Job {
        do {
            let job = try await change()
            if case .set(let changes)? = action, changes.notBefore != nil, let text = expiry(of: job) { Console.warn(text) }
            return job
        } catch var error as JobboardError {
            // A worker that has lost its claim does not mean to cancel the job.
            let isForeign = error.code == .notOwner && worker == nil
            let isAboutState = isForeign || error.code == .notTrashed || error.code == .unclaimable
            if isAboutState, let job = try? await client.job(id, timeout: .seconds(1)), let advice = way(to: action, job) {
                error.message += "; " + advice
            }
            throw error
        }
    }

    private static func way(to action: BulkAction?, _ job: Job) -> String? {
        switch (action, job.state) {
        case (.purge?, .unclaimed), (.purge?, .claimed):
            return "to delete it: \(job.command("cancel")) && \(job.command("purge"))"
        case (.cancel?, .complete):
            return "to see its result: \(job.command("show"))"
        case (.trash?, .claimed):
            return "to stop it: \(job.command("cancel"))"
        case (.restore?, .unclaimed), (.none, .unclaimed):
            if job.isStillDelayed { return "to end its delay: \(job.command("set", "--now"))" }
            if job.awaitsNextAttempt { return wayToEndBackoff(of: job.id, on: job.board) }
            return "to see why it is not running: \(job.command("explain"))"
        case (.set?, .trashed), (.none, .trashed):
            return "restore it first: \(job.command("restore"))"
        default:
            return nil
        }
    }
}

extension Job {
    var expiresUnseen: Bool {
        guard state == .unclaimed, let start = notBefore, let end = expiresOn else { return false }
        return end < start
    }

    var isStillDelayed: Bool { (notBefore?.milliseconds ?? 0) > JobTimestamp.now.milliseconds }

    var awaitsNextAttempt: Bool { suspension?.step.name.hasPrefix(JobStep.attemptPrefix) == true }

    func command(_ verb: String, _ options: String...) -> String {
        Suggestion.command([verb, "\(id)"] + options, board: board)
    }
}
