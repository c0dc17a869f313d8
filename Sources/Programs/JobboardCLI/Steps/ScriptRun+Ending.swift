import BoardRules
import CommandSupport
import Jobboard

/// The reasons for which a step command ends its run.
extension ScriptRun {
    /// A failure that each later run would have too. If it ends the script, the job is trashed.
    func rejection(_ reason: String, code: String = "failed") -> CommandFailure {
        folder?.clear(.misused)
        try? folder?.add([Console.printable(reason)], to: .rejected)
        return CommandFailure(.stepFailed, code: code, Console.printable(reason))
    }

    /// Has the worker hold the job. Without a worker, it is an error that a script can't take for the step's.
    func hold(_ reason: String) -> CommandFailure {
        folder?.unwind(.held, Console.printable(reason)) ?? .failed(Console.printable(reason))
    }

    func requireFit(_ misfit: String?) throws(CommandFailure) {
        if let misfit { throw hold(misfit) }
    }

    func require(_ name: String, toBe shape: StepList.Shape, in job: Job) throws(CommandFailure) {
        try requireFit(job.stepList.misfit(of: name, as: shape, passed: passed))
    }

    /// Before a wait or race that the job has not recorded.
    func requireNoUnaskedWait(before name: String, _ waits: [NewStep], in job: Job) throws(CommandFailure) {
        guard folder != nil, job.stepList.offset(of: waits[0].name) == nil,
            !waits.contains(where: { $0.deadline == .after(.zero) }), let old = job.stepList.unaskedWait(passed: passed)
        else { return }
        throw hold("the job waits in step '\(old.name)', but the script now waits in '\(name)' first")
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
