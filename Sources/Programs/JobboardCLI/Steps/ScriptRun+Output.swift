import BoardRules
import CommandSupport
import Glibc
import Jobboard

/// The output of a run. Its commands take turns, and each sends its own values before it exits, so these reach the cluster
/// before whatever the script does next.
extension ScriptRun {
    /// The innermost step that this process belongs to.
    var currentStep: String? {
        isInStep ? SystemText.variable(StepProcess.nameVariable).map { String(decoding: $0, as: UTF8.self) } : nil
    }

    /// Sends what `change` adds. It never fails, since a job must not fail for its output.
    func changeOutput(isLog: Bool = false, _ change: (inout ScriptOutput) -> Void) async {
        guard let folder, mayEmit(in: folder, isLog: isLog) else {
            // The values are still checked.
            var unsent = ScriptOutput(credential, saved: [])
            return change(&unsent)
        }
        do {
            let lock = try folder.lock(.outputTurn)
            defer { close(lock) }
            var output = ScriptOutput(credential, saved: folder.contents(of: .output))
            change(&output)
            let batches = output.takeBatches()
            // First, so that a process which is killed now leaves a gap, and the cluster doesn't take the next values for these.
            try folder.replace(.output, with: output.saved)
            for batch in batches { try await repeating { try await client.emit(batch) } }
        } catch {
            let error = CommandFailure(error)
            let isLost: Bool = error.status == .notFound || error.status == .refused
            if isLost || error.code == JobboardError.Code.unsupported.rawValue { try? folder.add([], to: .muted) }
            if !isLost { Console.warn("job \(id): output is dropped: \(error.message)") }
        }
    }

    /// Before a checkpoint, from which the next run goes on without emitting the earlier values again. One inside a step
    /// is about that step alone.
    func finishOutput() async throws(CommandFailure) {
        guard !isInStep, let folder else { return }
        // Without its folder, a script can't emit either.
        try? folder.add([], to: .checkpointed)
        guard ScriptOutput(credential, saved: folder.contents(of: .output)).hasCounts else { return }
        try folder.requireNoSteps(to: Self.withCheckpoint)
        await changeOutput { $0.finish() }
    }

    private static let withCheckpoint = "both emit and save a checkpoint outside steps"

    /// Before a value. Background processes run in another order each time, so a replay couldn't tell which values are new.
    func requireCountable() throws(CommandFailure) {
        guard !isInStep, let folder, !folder.hasEnding else { return }
        if folder.has(.checkpointed) { try folder.requireNoSteps(to: Self.withCheckpoint) }
        if Self.isInBackground { try folder.requireNoSteps(to: "emit from the background outside steps") }
    }

    private func mayEmit(in folder: RunFolder, isLog: Bool) -> Bool {
        guard !isCheck, !folder.has(.muted) else { return false }
        // What outlives a script that has to wait, such as its EXIT trap, would be counted in place of the next run's values.
        guard isInStep else { return isLog || !folder.hasEnding }
        // A process that a step has left behind.
        return RunFolder.process(in: StepProcess.outerVariable).map { kill($0, 0) == 0 || errno != ESRCH } ?? false
    }
}
