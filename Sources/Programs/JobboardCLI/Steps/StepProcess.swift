import BoardRules
import CommandSupport
import Dispatch
import Glibc

/// Runs the command of a step in the script's process group, so that the worker can stop it.
struct StepProcess: Sendable {
    struct Outcome: Sendable {
        var end = RunningProcess.End.unknown
        /// Of output that is too long anyway, only the start.
        var output: [UInt8] = []
        var lastErrorLines: [String] = []
        /// The limit at which the command got SIGTERM.
        var exceeded: Duration?
        /// It had not ended after the grace period either.
        var wasKilled = false
        var milliseconds: UInt32 = 1

        var isSuccess: Bool { end == .exited(0) && !wasKilled }
    }

    /// Tells the steps inside this one which process runs it.
    static let outerVariable = "JOBBOARD_OUTER_STEP"
    static let nameVariable = "JOBBOARD_STEP"

    let words: [[UInt8]]
    let job: JobID
    let step: String
    let limit: Duration?
    let grace: Duration

    func run() async throws(StartFailure) -> Outcome {
        signal(SIGCHLD, SIG_DFL)
        Spawn.adoptOrphans()
        let environment = SystemText.environment(with: [
            ScriptRun.inStepVariable: "\(job)", Self.outerVariable: "\(getpid())", Self.nameVariable: step,
        ])
        var command = Spawn.Command(words: words, environment: environment, ignoresHangup: IgnoredSignal.hangup)
        command.staysInGroup = true
        let output = try Spawn.pipe(for: words[0])
        defer { close(output.read) }
        // Standard error passes through this process, which keeps its last lines.
        let errors = try Spawn.pipe(for: words[0])
        defer { close(errors.read) }
        let pid: Int32
        do {
            defer { for file in [output.write, errors.write] { close(file) } }
            pid = try Spawn.start(command, streams: .init(output: output.write, error: errors.write))
        }
        return await withCheckedContinuation { continuation in
            DispatchQueue.global().async { continuation.resume(returning: watch(pid, output.read, errors.read)) }
        }
    }

    /// Blocks until the command has ended and its standard output is closed. Unless it has succeeded in time, the processes that
    /// it leaves behind are stopped and awaited too, so that they don't run beside the next step or attempt.
    private func watch(_ pid: Int32, _ output: Int32, _ errors: Int32) -> Outcome {
        let start = ContinuousClock.now
        var files: [pollfd] = [output, errors].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        var outcome = Outcome()
        var tail = LineTail()
        var piece = [UInt8](repeating: 0, count: 64 << 10)
        var deadline: ContinuousClock.Instant? = limit.map { start + $0 }
        var pause: Int32 = 1
        var isOver: Bool = false
        var isStopping = false
        while !isOver {
            // The last round only takes what is left of standard error.
            if outcome.wasKilled {
                isOver = true
            } else if files[0].fd < 0, let isSuccess = Self.hasSucceeded(pid) {
                isOver = isSuccess && !isStopping || ProcessTree().descendants(of: [getpid()]).isEmpty
                if !isOver, !isStopping { deadline = .now }
            }
            Self.reapOrphans(besides: pid)
            var wait: Int32 = min(200, deadline.map { Int32(clamping: max(0, ($0 - .now).inMilliseconds + 1)) } ?? .max)
            if files[0].fd < 0 {
                wait = min(wait, pause)
                pause = min(2 * pause, 100)
            }
            let isReady = poll(&files, 2, isOver ? 0 : wait) > 0
            for index in files.indices where isReady && files[index].revents != 0 {
                let count = read(files[index].fd, &piece, piece.count)
                if count <= 0 {
                    if count == 0 || errno != EINTR { files[index].fd = -1 }
                } else if index == 1 {
                    tail.add(Array(piece[..<count]))
                    _ = Console.write(Array(piece[..<count]), to: STDERR_FILENO)
                } else if outcome.output.count <= BoardLimits().jsonBytes {
                    outcome.output += piece[..<count]
                }
            }
            guard !isOver, let due = deadline, due <= .now else { continue }
            outcome.wasKilled = isStopping
            if !isStopping, let limit, start + limit <= .now { outcome.exceeded = limit }
            isStopping = true
            // A signal to their group would end the script too.
            for process in ProcessTree().descendants(of: [getpid()]) { kill(process, outcome.wasKilled ? SIGKILL : SIGTERM) }
            deadline = .now + grace
        }
        outcome.end = .reaping(pid)
        outcome.lastErrorLines = tail.lines
        outcome.milliseconds = UInt32(clamping: max(1, (.now - start).inMilliseconds))
        return outcome
    }

    /// The command may wait for a daemon of its own to disappear.
    private static func reapOrphans(besides pid: Int32) {
        while true {
            var information = siginfo_t()
            waitid(P_ALL, 0, &information, WEXITED | WNOHANG | WNOWAIT)
            let orphan: Int32 = information._sifields._sigchld.si_pid
            guard orphan != 0, orphan != pid, waitpid(orphan, nil, 0) == orphan else { return }
        }
    }

    /// Nil while the process runs.
    private static func hasSucceeded(_ pid: Int32) -> Bool? {
        var information = siginfo_t()
        guard waitid(P_PID, id_t(pid), &information, WEXITED | WNOHANG | WNOWAIT) == 0 else { return false }
        return information.si_signo == 0
            ? nil : information.si_code == CLD_EXITED && information._sifields._sigchld.si_status == 0
    }
}
