import CommandSupport
import Glibc

/// A command that was started for a job, until all processes of its group have ended. Used on the `CommandThread` only.
///
/// When the command's own process ends, processes that it has left in the background get SIGTERM, and SIGKILL after the grace
/// period; until then their output is passed on. A success is reported at once. Any other result waits for those processes, so
/// that they don't run beside the job's next attempt. Processes that have left the group are not waited for, even if they hold
/// the output open.
struct RunningCommand {
    /// The time between SIGTERM and SIGKILL.
    static let grace = Duration.seconds(5)
    /// How often to check for events that no descriptor reports: the end of a process without one, or of the last process of a
    /// group.
    private static let pollInterval = Duration.milliseconds(50)
    /// The number of bytes that a pipe accepts without blocking once it is ready. Standard error is written in such pieces.
    private static let pieceBytes = 4096

    private let order: CommandThread.Order
    let pid: pid_t
    /// Becomes readable when the process ends; nil if the system has no such descriptor.
    private var ending: Int32?
    private var input: Int32?
    private var rest: ArraySlice<UInt8>
    private var output: Int32?
    /// Output of the command that standard error has not accepted yet.
    private var unsaid: ArraySlice<UInt8> = []
    private var tail = LineTail()
    private var isInLine = false

    private var stopAt: ContinuousClock.Instant?
    private var killAt: ContinuousClock.Instant?
    private var stopReason: JobProcess.StopReason?
    private var phase = Phase.running
    private(set) var isOver = false

    /// The slots of the command's descriptors in the current round.
    private var slots = Slots()

    private struct Slots {
        var ending: PollRound.Slot?
        var input: PollRound.Slot?
        var output: PollRound.Slot?
        var error: PollRound.Slot?
    }

    private enum Phase: Equatable {
        case running
        /// The command's process has exited, but a step of its run is still open.
        case lingering
        /// The command's process was reaped, and its result waits for the rest of the group.
        case ended(JobProcess.Result)
        case answered
    }

    private var hasEnded: Bool { phase != .running && !lingers }
    private var lingers: Bool { phase == .lingering }

    init(_ order: CommandThread.Order) throws(StartFailure) {
        let program = order.command.words[0]
        let input = try Spawn.pipe(for: program)
        do throws(StartFailure) {
            let output = try Spawn.pipe(for: program)
            do throws(StartFailure) {
                pid = try Spawn.start(order.command, streams: .init(input: input.read, output: nil, error: output.write))
            } catch {
                output.closeBoth()
                throw error
            }
            close(output.write)
            self.output = output.read
        } catch {
            input.closeBoth()
            throw error
        }
        close(input.read)
        self.order = order
        self.input = input.write
        rest = order.input[...]
        for file in [self.input, output] { if let file { _ = fcntl(file, F_SETFL, O_NONBLOCK) } }
        ending = Spawn.descriptor(of: pid)
        stopAt = order.limit.map { .now + $0 }
        if rest.isEmpty { endInput() }
    }

    /// Adds the descriptors and deadlines that this command waits for.
    mutating func prepare(_ round: inout PollRound, _ now: ContinuousClock.Instant, isStopped: Bool) {
        if isStopped || order.stop.isPressed { stop(because: .interrupted, now) }
        slots = Slots()
        if !hasEnded {
            if let ending, !lingers {
                slots.ending = round.add(ending, POLLIN)
            } else {
                round.add(deadline: now + Self.pollInterval)
            }
            if let input { slots.input = round.add(input, POLLOUT) }
            if let stopAt, killAt == nil { round.add(deadline: stopAt) }
        } else {
            round.add(deadline: now + Self.pollInterval)
        }
        // Read output no faster than it is passed on: a command with much output then has to wait, and this process's memory does
        // not grow.
        if !unsaid.isEmpty {
            slots.error = round.add(STDERR_FILENO, POLLOUT)
        } else if let output {
            slots.output = round.add(output, POLLIN)
        }
        if let killAt { round.add(deadline: killAt) }
    }

    /// Handles the events and deadlines of the round.
    mutating func advance(_ round: PollRound, _ now: ContinuousClock.Instant) {
        if round.isReady(slots.input) { writeInput() }
        if round.isReady(slots.error) { sayMore() }
        if round.isReady(slots.output) { listen(atMost: Self.pieceBytes) }
        if !hasEnded {
            if let stopAt, let limit = order.limit, now >= stopAt {
                if let left = order.steps?.timeLeft(of: limit) {
                    self.stopAt = now + left
                } else {
                    stop(because: .ranTooLong, now)
                }
            }
            if lingers || round.isReady(slots.ending) || (ending == nil && isZombie) {
                phase = killAt == nil && order.steps?.hasOpenStep == true ? .lingering : .running
                if lingers { order.steps?.closeToSteps() } else { end(now) }
            }
        }
        if let killAt, now >= killAt {
            _ = kill(-pid, SIGKILL)
            self.killAt = hasEnded ? nil : now + Self.grace
            if hasEnded { finish() }
        } else if hasEnded, kill(-pid, 0) != 0 {
            answer()
            listenToTheRest()
            if unsaid.isEmpty { finish() }
        }
    }

    private mutating func stop(because reason: JobProcess.StopReason, _ now: ContinuousClock.Instant) {
        guard killAt == nil else { return }
        // A command that has already exited does not count as stopped.
        if !isZombie || lingers { stopReason = reason }
        _ = kill(-pid, SIGTERM)
        killAt = now + Self.grace
    }

    /// The command's own process has ended.
    private mutating func end(_ now: ContinuousClock.Instant) {
        endInput()
        listenToTheRest()
        // The worker's line about the job must begin a line to be JSON.
        if isInLine, LogFormat.current == .json {
            unsaid.append(UInt8(ascii: "\n"))
            sayMore()
        }
        // Signal the group before reaping the process: until then their ids can't be reused.
        _ = kill(-pid, SIGTERM)
        let end = RunningProcess.End.reaping(pid)
        if let ending { close(ending) }
        ending = nil
        if killAt == nil { killAt = now + Self.grace }
        let result = JobProcess.Result(end: end, lastErrorLines: tail.lines.joined(separator: "\n"), stopReason: stopReason)
        phase = .ended(result)
        if result.isSuccess { answer() }
    }

    private mutating func answer() {
        guard case .ended(let result) = phase else { return }
        phase = .answered
        order.answer(.success(result))
    }

    /// Reads only what is in the pipe now: a process in the background may continue to write forever.
    private mutating func listenToTheRest() {
        var left: Int32 = 0
        if let output, ioctl(output, UInt(FIONREAD), &left) == 0 { listen(atMost: Int(left)) }
    }

    private mutating func finish() {
        answer()
        if let output { close(output) }
        output = nil
        unsaid = []
        isOver = true
    }

    private var isZombie: Bool {
        var information = siginfo_t()
        // An error means that there is no such child process; reaping it will fail in the same way.
        return waitid(P_PID, id_t(pid), &information, WEXITED | WNOHANG | WNOWAIT) != 0 || information.si_signo != 0
    }

    private mutating func writeInput() {
        guard let input else { return }
        let count = rest.withUnsafeBytes { write(input, $0.baseAddress, $0.count) }
        if count < 0, errno == EAGAIN || errno == EINTR { return }
        // A command need not read its input.
        rest = count < 0 ? [] : rest.dropFirst(count)
        if rest.isEmpty { endInput() }
    }

    private mutating func endInput() {
        if let input { close(input) }
        input = nil
        rest = []
    }

    /// Reads the command's output, keeps the last lines, and passes it on.
    private mutating func listen(atMost limit: Int) {
        guard let output else { return }
        var heard = 0
        while heard < limit {
            var piece = [UInt8](repeating: 0, count: min(limit - heard, 1 << 16))
            let count = read(output, &piece, piece.count)
            if count < 0, errno == EAGAIN || errno == EINTR { return sayMore() }
            guard count > 0 else {
                close(output)
                self.output = nil
                return sayMore()
            }
            piece.removeSubrange(count...)
            tail.add(piece)
            isInLine = piece.last != UInt8(ascii: "\n")
            unsaid += piece
            heard += count
        }
        sayMore()
    }

    private mutating func sayMore() {
        while !unsaid.isEmpty {
            var state = pollfd(fd: STDERR_FILENO, events: Int16(POLLOUT), revents: 0)
            guard poll(&state, 1, 0) != 0 else { return }
            // Output that can't be written is lost.
            _ = Console.write(Array(unsaid.prefix(Self.pieceBytes)), to: STDERR_FILENO)
            unsaid = unsaid.dropFirst(Self.pieceBytes)
        }
    }
}
