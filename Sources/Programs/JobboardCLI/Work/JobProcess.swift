import CommandSupport
import Jobboard

/// Runs a command for one job. The job's details go to its standard input; its standard error is passed on, and the last line of
/// that is kept.
struct JobProcess: Sendable {
    /// Why the worker sent SIGTERM to a command. Its exit code then says nothing about the job.
    enum StopReason: Sendable {
        case ranTooLong
        /// The worker is ending, or has lost the claim.
        case interrupted
    }

    struct Result: Sendable, Equatable {
        var end: RunningProcess.End
        var lastErrorLines: String
        var stopReason: StopReason?

        var isSuccess: Bool { end == .exited(0) && stopReason == nil }

        func verdict(limit: Duration?) -> JobboardWorker.Verdict {
            isSuccess ? .consume() : .abandon(failure: failure(limit: limit))
        }

        /// `exit 3` or `signal 9`, and the last lines that the command wrote to standard error.
        func failure(limit: Duration?) -> String {
            var reason = end.text
            if stopReason == .ranTooLong, let limit { reason = "ran longer than \(limit.defaultValueDescription)" }
            return lastErrorLines.isEmpty ? reason : "\(reason): \(lastErrorLines)"
        }
    }

    let command: Spawn.Command
    let input: [UInt8]
    /// The command is stopped if it runs longer.
    var limit: Duration?
    /// With steps, the limit is for the code between them, and open ones may outlast the command.
    var steps: RunFolder?
    var stop = StopButton()
    let thread: CommandThread

    /// Runs the command to its end. When the task is cancelled, the process group gets SIGTERM, and SIGKILL five seconds later.
    /// Unless the command succeeds, this also waits for the rest of the group.
    func run() async throws(StartFailure) -> Result {
        let result: Swift.Result<Result, StartFailure> = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                thread.run(
                    .init(command: command, input: input, limit: limit, steps: steps, stop: stop) {
                        continuation.resume(returning: $0)
                    })
            }
        } onCancel: {
            stop.press()
            thread.look()
        }
        return try result.get()
    }
}
