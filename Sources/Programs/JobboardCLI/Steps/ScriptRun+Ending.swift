import BoardRules
import CommandSupport
import Jobboard

/// The reasons for which a step command ends its run.
extension ScriptRun {
    /// A failure that each later run would have too. If it ends the script, the job is trashed.
    func rejection(_ reason: String, code: String = "failed") -> CommandFailure {
        try? folder?.add([Console.printable(reason)], to: .rejected)
        return CommandFailure(.stepFailed, code: code, Console.printable(reason))
    }

    /// Has the worker hold the job. Without a worker, it is an error that a script can't take for the step's.
    func hold(_ reason: String) -> CommandFailure {
        folder?.unwind(.held, Console.printable(reason)) ?? .failed(Console.printable(reason))
    }

    /// A check ends where the record of the job does.
    func endIfCheck() throws(CommandFailure) {
        if let folder, isCheck { throw folder.unwind(.putOff, "check") }
    }

    /// Before a step's command.
    func requireRunningWorker() throws(CommandFailure) {
        if let folder, !isInStep, folder.has(.closed) { throw folder.unwind(.putOff, "stop") }
    }

    /// Ends the run until an attempt is due. Any of its waits then wakes the job, since they may depend on that step.
    func suspend(forAttempt name: String) async throws -> CommandFailure { try await suspend(for: [name], isRace: true) }

    /// Ends the run until all these steps are settled, or in a race the first.
    func suspend(for pending: [String], isRace: Bool = false) async throws -> CommandFailure {
        // The next run waits for the rest.
        let names = Array(pending.prefix(BoardLimits().stepsAtOnce))
        if let folder {
            try folder.add(names, to: isRace ? .racing : .awaited)
            return CommandFailure(.suspended, code: "", "")
        }
        try await client.record([], of: id, worker: who, fence: fence, suspendingFor: StepWait(names))
        return CommandFailure(.suspended, code: "suspended", Console.printable("job \(id) waits for step '\(names[0])'"))
    }

    func postpone(after error: JobboardError) async throws -> CommandFailure {
        let reason = Console.printable("the children are refused for now: \(error.message)")
        if let folder {
            try folder.add([reason], to: .postponed)
        } else {
            _ = try await client.abandonUnstarted(id, worker: who, fence: fence, delay: Self.postponement)
        }
        return CommandFailure(.suspended, code: "postponed", reason)
    }
}
