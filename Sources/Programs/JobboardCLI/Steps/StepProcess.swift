import BoardRules
import CommandSupport
import Dispatch
import FoundationEssentials
import Glibc

/// Runs the command of a step in the script's process group, so that the worker can stop it.
struct StepProcess: Sendable {
    struct Outcome: Sendable {
        var end = RunningProcess.End.unknown
        /// Of output that is too long anyway, only the start.
        var output: [UInt8] = []
        var lastErrorLine = ""
        /// The limit at which the command got SIGTERM.
        var exceeded: Duration?
        /// It had not ended after the grace period either.
        var wasKilled = false
        var milliseconds: UInt32 = 1
    }

    /// Tells the steps inside this one which process runs it.
    static let outerVariable = "JOBBOARD_OUTER_STEP"

    let words: [[UInt8]]
    let job: JobID
    let limit: Duration?
    let grace: Duration

    func run() async throws(StartFailure) -> Outcome {
        signal(SIGCHLD, SIG_DFL)
        let environment = SystemText.environment(with: [ScriptRun.inStepVariable: "\(job)", Self.outerVariable: "\(getpid())"])
        var command = Spawn.Command(words: words, environment: environment, ignoresHangup: IgnoredSignal.hangup)
        command.staysInGroup = true
        let output = try Spawn.pipe(for: words[0])
        defer { close(output.read) }
        // Standard error passes through this process, which keeps its last line.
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

    /// Blocks until the command has ended and its standard output is closed.
    private func watch(_ pid: Int32, _ output: Int32, _ errors: Int32) -> Outcome {
        let start = ContinuousClock.now
        var files: [pollfd] = [output, errors].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        var (outcome, tail, piece) = (Outcome(), LineTail(), [UInt8](repeating: 0, count: 64 << 10))
        var deadline: ContinuousClock.Instant? = limit.map { start + $0 }
        var (pause, isOver): (Int32, Bool) = (1, false)
        while !isOver {
            // The last round only takes what is left of standard error.
            isOver = outcome.wasKilled || files[0].fd < 0 && Self.hasEnded(pid)
            var wait: Int32 = deadline.map { Int32(clamping: max(0, ($0 - .now).inMilliseconds + 1)) } ?? .max
            if files[0].fd < 0 { (wait, pause) = (min(wait, pause), min(2 * pause, 100)) }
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
            outcome.wasKilled = outcome.exceeded != nil
            for process in Self.family(of: pid) { kill(process, outcome.wasKilled ? SIGKILL : SIGTERM) }
            outcome.exceeded = limit
            deadline = .now + grace
        }
        outcome.end = .reaping(pid)
        outcome.lastErrorLine = tail.line
        outcome.milliseconds = UInt32(clamping: max(1, (.now - start).inMilliseconds))
        return outcome
    }

    private static func hasEnded(_ pid: Int32) -> Bool {
        var information = siginfo_t()
        return waitid(P_PID, id_t(pid), &information, WEXITED | WNOHANG | WNOWAIT) != 0 || information.si_signo != 0
    }

    /// The process and its descendants. A signal to their group would end the script too.
    private static func family(of pid: Int32) -> [Int32] {
        var children: [Int32: [Int32]] = [:]
        for process in ((try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []).compactMap({ Int32($0) }) {
            if let parent = parent(of: process) { children[parent, default: []].append(process) }
        }
        var (family, offset) = ([pid], 0)
        while offset < family.count {
            family += children.removeValue(forKey: family[offset]) ?? []
            offset += 1
        }
        return family
    }

    private static func parent(of process: Int32) -> Int32? {
        let file = open("/proc/\(process)/stat", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var text = [UInt8](repeating: 0, count: 256)
        // After the program's name, in brackets, come the state and the parent.
        guard read(file, &text, 256) > 0, let end = text.lastIndex(of: UInt8(ascii: ")")) else { return nil }
        return text[(end + 1)...].split(separator: 0x20).dropFirst().first.flatMap { Int32(String(decoding: $0, as: UTF8.self)) }
    }
}
