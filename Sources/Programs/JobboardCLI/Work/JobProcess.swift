import CommandSupport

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
    }

    let command: Spawn.Command
    let input: [UInt8]
    /// The command is stopped if it runs longer.
    var limit: Duration?
    /// Of a strict run, whose limit is for the code between its steps, and whose open steps may outlast the command.
    var steps: RunFolder?
    let thread: CommandThread

    /// Runs the command to its end. When the task is cancelled, the process group gets SIGTERM, and SIGKILL five seconds later.
    /// Unless the command succeeds, this also waits for the rest of the group.
    func run() async throws(StartFailure) -> Result {
        let stop = StopButton()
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
