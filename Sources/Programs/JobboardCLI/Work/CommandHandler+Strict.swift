import BoardRules
import Jobboard

extension CommandHandler {
    /// What a strict run ends with before all else; nil if it ends as any other.
    static func strictVerdict(notedIn folder: RunFolder) throws -> JobboardWorker.Verdict? {
        if let reason = folder.lines(of: .held).first { throw JobboardWorker.Suspend(holding: reason) }
        if let failure = folder.lines(of: .broken).first { return .abandon(failure: "a step command failed: \(failure)") }
        if !folder.lines(of: .putOff).isEmpty { throw JobboardWorker.Suspend(delay: .zero) }
        return nil
    }

    /// A cancelled child whose `consume` was refused has done its work, so its caller's `on_trash` has that to undo.
    func reportLateResult(notedIn folder: RunFolder, _ claim: JobboardWorker.Context) async {
        guard let client, claim.job.calledBy != nil, let result = folder.lines(of: .lateResult).first else { return }
        let credential = ClaimCredential(board: claim.job.board, job: claim.job.id, who: claim.worker, fence: claim.fence)
        let command = WorkflowCommand.windUp(credential, steps: [], hasEnded: true, result: Array(result.utf8))
        // This task is usually cancelled. The command is refused unless the job was trashed while this run had it.
        _ = await Task { try? await client.perform(command) }.value
    }
}
