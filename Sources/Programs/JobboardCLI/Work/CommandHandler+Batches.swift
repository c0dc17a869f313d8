import BoardRules
import CommandSupport
import FoundationEssentials
import Jobboard
import Logging

/// `jobboard work --batch`.
extension CommandHandler {
    /// - Throws: `CannotRun` if the command could not be started.
    func handle(batch: JobboardWorker.BatchContext) async throws -> [JobboardWorker.BatchOutcome] {
        let folder = RunFolder.random(start: .noSteps, isCheck: false)
        defer { folder.remove() }
        // A script that can't write its errors might well exit with 0.
        do { try folder.add([], to: .outcomes) } catch { throw JobboardWorker.CannotRun(error.message, isPassing: false) }
        var command = command
        command.environment += Self.environment(of: batch, folder)
        let input: [UInt8] = batch.jobs.flatMap(\.printedJSON)
        let result = try await supervise(in: folder, closingToSteps: false) { [command] stop in
            try await JobProcess(command: command, input: input, limit: limit, stop: stop, thread: thread).run()
        }
        if await waitIfInterrupted(result, folder) { throw JobboardWorker.Retry(after: .zero) }
        do throws(JobboardWorker.BatchFailure) {
            let outcomes = try outcomes(of: batch.jobs, after: result, folder)
            for case (let job, .failure(let error)) in zip(batch.jobs, outcomes) {
                Self.report("\(error)", of: job, to: batch.logger)
            }
            return outcomes
        } catch {
            batch.logger.warning("batch failed", metadata: ["jobboard.failure": "\(error)"])
            throw error
        }
    }

    private func outcomes(
        of jobs: [Job], after result: JobProcess.Result, _ folder: RunFolder
    ) throws(JobboardWorker.BatchFailure) -> [JobboardWorker.BatchOutcome] {
        if let failure = folder.failureOfStepCommand { throw JobboardWorker.BatchFailure(failure) }
        guard result.isSuccess else { throw JobboardWorker.BatchFailure(result.failure(limit: limit)) }
        guard let text = FileManager.default.contents(atPath: folder.path(of: .outcomes)) else {
            throw JobboardWorker.BatchFailure("can't read the file in \(RunFolder.outcomesVariable)")
        }
        return try OutcomeLines.read([UInt8](text), for: jobs.map(\.id))
    }

    private static func environment(of batch: JobboardWorker.BatchContext, _ folder: RunFolder) -> [[UInt8]] {
        // Without an empty JOBBOARD_JOB, the command would count as inside a step.
        let variables: [String] = [
            "JOBBOARD_JOB=", "JOBBOARD_NAME=\(batch.jobs[0].name)", "JOBBOARD_BOARD=\(batch.jobs[0].board)",
            "JOBBOARD_WHO=\(batch.worker)", "\(RunFolder.outcomesVariable)=\(folder.path(of: .outcomes))",
        ]
        return (variables + folder.variables).map { Array($0.utf8) }
    }
}
