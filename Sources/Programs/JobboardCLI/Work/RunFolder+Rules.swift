import CommandSupport

/// The rules for posts, signals and output outside steps, which would be repeated whenever the job resumes.
extension RunFolder {
    static var isInStep: Bool { SystemText.variable(ScriptRun.inStepVariable) == SystemText.variable("JOBBOARD_JOB") }

    var hasSteps: Bool { start != .noSteps || has(.asked) }

    /// Before a post or a signal. A script that has no steps may send those freely.
    static func requireStep(for command: String) throws(CommandFailure) {
        guard let folder = inherited, !isInStep else { return }
        try folder.requireNoEnding()
        guard !folder.hasSteps else {
            let reason = "'jobboard \(command)' outside a step would be repeated; \(remedy(for: command))"
            throw folder.refuse(CommandFailure(.stepFailed, code: "failed", reason))
        }
        if folder.isCheck {
            defer { folder.endScript() }
            throw folder.unwind(.putOff, "check")
        }
        // Such a script needs no temporary folder, and without one it can't begin a step either.
        try? folder.add([command], to: .posted)
    }

    /// Before something that would keep a replay from recognising the script's output.
    func requireNoSteps(to deed: String) throws(CommandFailure) {
        let reason = "a script with steps can't \(deed); emit in a step"
        guard !hasSteps else { throw refuse(CommandFailure(.stepFailed, code: "failed", reason)) }
        if !has(.uncounted) { try add([reason], to: .uncounted) }
    }

    /// Before a step, a wait or a child.
    func ask(for step: String) throws(CommandFailure) {
        let repeated: String? = lines(of: .posted).first.map {
            "'jobboard \($0)' before the first step, '\(step)', would be repeated; \(Self.remedy(for: $0))"
        }
        if let reason = repeated ?? lines(of: .uncounted).first {
            try add([reason], to: .trashed)
            throw CommandFailure(.stepFailed, code: "failed", reason)
        }
        if !has(.asked) { try add([step], to: .asked) }
    }

    /// Refuses a command that the script should not have. A job that has steps is held for a better script.
    func refuse(_ failure: CommandFailure) -> CommandFailure {
        endScript(for: failure, as: start != .noSteps || has(.performed) || has(.passed) ? .held : .broken)
    }

    /// Without `set -e`, the script would go on as if the command had done its work.
    func endScript(for failure: CommandFailure, as note: Note) -> CommandFailure {
        defer { endScript(isInStep: Self.isInStep) }
        do { try add([Console.printable(failure.message)], to: note) } catch { return error }
        return failure
    }

    var failureOfStepCommand: String? { lines(of: .broken).first.map { "a step command failed: \($0)" } }

    /// Why the job has to be held after a run that has ended like this; nil if it needn't.
    func reasonToHold(after result: JobProcess.Result) -> String? {
        lines(of: .held).first ?? (result.isSuccess || hasEnding ? nil : lines(of: .unexpected).last)
    }

    /// Tells the script to end, and the worker why.
    func unwind(_ note: Note, _ line: String) -> CommandFailure {
        do { try add([line], to: note) } catch { return error }
        return CommandFailure(.suspended, code: "", "")
    }

    private static func remedy(for command: String) -> String {
        "use 'jobboard step run NAME -- jobboard \(command) ...', or 'jobboard consume --post' for a follow-up"
    }
}
