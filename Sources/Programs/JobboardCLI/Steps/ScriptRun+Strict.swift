import BoardRules
import CommandSupport
import Jobboard

/// What `jobboard work --strict` and `--check` add to a run.
extension ScriptRun {
    var isStrict: Bool { folder?.isStrict == true }
    var isCheck: Bool { folder?.mode == .check }

    /// Lets the worker know that a step is open. A failure that is not recorded must not choose the script's path, so it ends
    /// the run.
    func perform(_ body: (ScriptRun) async throws -> Void) async throws {
        guard let folder, isStrict else { return try await body(self) }
        try folder.openStep()
        defer { folder.noteBorder() }
        do {
            try await body(self)
        } catch {
            let failure = CommandFailure(error)
            if failure.status != .suspended, failure.status != .stepFailed {
                try folder.add([Console.printable(failure.line)], to: .broken)
            } else if isInStep, let outer = SystemText.variable(StepProcess.outerVariable) {
                let end = RunningProcess.End.exited(failure.status.rawValue)
                try folder.add(["\(String(decoding: outer, as: UTF8.self)) \(end.text)"], to: .inner)
            }
            throw error
        }
    }

    /// Ends the run, and has the worker hold the job.
    func hold(_ reason: String) -> CommandFailure { unwind(.held, Console.printable(reason)) }

    func requireFit(_ misfit: @autoclosure () -> String?) throws(CommandFailure) {
        if isStrict, let reason = misfit() { throw hold(reason) }
    }

    func require(_ name: String, toBe shape: StepList.Shape, in job: Job) throws(CommandFailure) {
        try requireFit(job.stepList.misfit(of: name, as: shape, passed: passed))
    }

    /// Before a wait or race that the job has not recorded.
    func requireNoUnaskedWait(before name: String, _ waits: [NewStep], in job: Job) throws(CommandFailure) {
        guard isStrict, job.stepList.offset(of: waits[0].name) == nil, !waits.contains(where: { $0.deadline == .after(.zero) }),
            let old = job.stepList.unaskedWait(passed: passed)
        else { return }
        throw hold("the job waits in step '\(old.name)', but the script now waits in '\(name)' first")
    }

    /// A check ends where the record of the job does.
    func endIfCheck() throws(CommandFailure) {
        if isCheck { throw unwind(.putOff, "check") }
    }

    /// Before a step's command.
    func requireRunningWorker() throws(CommandFailure) {
        if isStrict, !isInStep, folder?.lines(of: .closed).isEmpty == false { throw unwind(.putOff, "stop") }
    }

    /// The errors that the script has got, which a new step builds on. If one request can't name them all, this sends the rest.
    func errorsToMark(in job: Job) async throws -> [String] {
        guard let folder, isStrict else { return [] }
        var names: [String] = folder.lines(of: .raised).filter { job.stepList[named: $0]?.isHandled != true }
        while names.count > BoardLimits().stepsAtOnce {
            try await record([], handled: Array(names.suffix(BoardLimits().stepsAtOnce)))
            names.removeLast(BoardLimits().stepsAtOnce)
        }
        return names
    }

    /// Ends the run until an attempt is due. Any of its waits then wakes the job, since they may depend on that step.
    func suspend(forAttempt name: String) -> CommandFailure { unwind(.racing, name) }

    private func unwind(_ note: RunFolder.Note, _ line: String) -> CommandFailure {
        do { try folder?.add([line], to: note) } catch { return error }
        return CommandFailure(.suspended, code: "", "")
    }
}

extension RunFolder {
    /// For a command whose effect would be repeated whenever the job resumes.
    static func requireStep(for command: String) throws(CommandFailure) {
        guard let folder = inherited, SystemText.variable(ScriptRun.inStepVariable) != SystemText.variable("JOBBOARD_JOB")
        else { return }
        guard folder.isStrict else {
            let hasResumed = !folder.passed.subtracting(folder.lines(of: .performed).map { Array($0.utf8) }).isEmpty
            if hasResumed { folder.advise("'jobboard \(command)' between steps is repeated whenever the job resumes") }
            return
        }
        try folder.requireNoEnding()
        let reason =
            "'jobboard \(command)' outside a step would be repeated; use 'jobboard step run NAME -- jobboard \(command) ...', "
            + "or 'jobboard consume --post' for a follow-up"
        try folder.add([reason], to: .rejected)
        throw CommandFailure(.stepFailed, code: "failed", reason)
    }
}
