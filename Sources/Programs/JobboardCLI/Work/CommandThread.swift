import CommandSupport
import Glibc
import NodeServer
import Synchronization

/// Runs commands on one thread, which starts them, passes on their input and output, and waits for their ends.
///
/// One thread serves all commands and is created before the first job is claimed, so that no claimed job fails for lack of a
/// thread. It must last as long as the process, since a command is killed when the thread that started it ends.
final class CommandThread: Sendable {
    private struct Mail {
        var orders: [Order] = []
        /// Resumed when all commands, and all processes that they have left behind, have ended.
        var waiting: [CheckedContinuation<Void, Never>] = []
    }

    /// A command to run.
    struct Order: Sendable {
        let command: Spawn.Command
        let input: [UInt8]
        /// The command is stopped if it runs longer.
        let limit: Duration?
        let steps: RunFolder?
        let stop: StopButton
        let answer: @Sendable (Result<JobProcess.Result, StartFailure>) -> Void
    }

    private let mail = Mutex(Mail())
    private let stopOfAll = StopButton()
    private let bell: Bell

    init() throws(CommandFailure) {
        bell = try Bell()
        do { try SystemThread.start("commands") { self.run() } } catch { throw .failed(error.description) }
    }

    func run(_ order: Order) {
        mail.withLock { $0.orders.append(order) }
        bell.ring()
    }

    /// Makes the thread check the stop buttons.
    func look() {
        bell.ring()
    }

    /// Stops all commands, also those that start later.
    func stopAll() {
        stopOfAll.press()
        bell.ring()
    }

    /// Waits until all commands, and the processes that they have left in their process groups, have ended.
    func untilNoneIsLeft() async {
        await withCheckedContinuation { continuation in
            mail.withLock { $0.waiting.append(continuation) }
            bell.ring()
        }
    }

    private func run() -> Never {
        var commands: [RunningCommand] = []
        let isInit = getpid() == 1
        while true {
            for order in mail.withLock({ mail in take(&mail.orders) }) {
                do {
                    commands.append(try RunningCommand(order))
                } catch {
                    order.answer(.failure(error))
                }
            }
            var round = PollRound(bell: bell)
            let now = ContinuousClock.now
            for index in commands.indices { commands[index].prepare(&round, now, isStopped: stopOfAll.isPressed) }
            if isInit { round.add(deadline: now + .seconds(1)) }
            round.wait()
            let later = ContinuousClock.now
            for index in commands.indices { commands[index].advance(round, later) }
            commands.removeAll { $0.isOver }
            if isInit { reapOrphans(beside: commands) }
            if commands.isEmpty { releaseWaiting() }
        }
    }

    /// The first process of a container inherits every process whose parent has ended.
    private func reapOrphans(beside commands: [RunningCommand]) {
        var ended = siginfo_t()
        while waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) == 0, ended.si_signo != 0 {
            let pid = ended._sifields._sigchld.si_pid
            // The next round reaps a command, and then continues here.
            guard !commands.contains(where: { $0.pid == pid }) else { return }
            _ = waitpid(pid, nil, WNOHANG)
            ended = siginfo_t()
        }
    }

    private func releaseWaiting() {
        let waiting = mail.withLock { mail in mail.orders.isEmpty ? take(&mail.waiting) : [] }
        for continuation in waiting { continuation.resume() }
    }

    private func take<Item>(_ items: inout [Item]) -> [Item] {
        defer { items = [] }
        return items
    }
}

/// Requests the end of a command, which may not have been started yet.
final class StopButton: Sendable {
    private let pressed = Atomic(false)

    var isPressed: Bool { pressed.load(ordering: .acquiring) }

    func press() {
        pressed.store(true, ordering: .releasing)
    }
}

/// One call of `poll` for the descriptors and deadlines of all commands.
struct PollRound {
    /// The offset of a descriptor in `files`.
    typealias Slot = Int

    private let bell: Bell
    private var files: [pollfd]
    private var deadline: ContinuousClock.Instant?

    init(bell: Bell) {
        self.bell = bell
        files = [pollfd(fd: bell.file, events: Int16(POLLIN), revents: 0)]
    }

    mutating func add(_ file: Int32, _ events: Int32) -> Slot {
        files.append(pollfd(fd: file, events: Int16(events), revents: 0))
        return files.count - 1
    }

    mutating func add(deadline moment: ContinuousClock.Instant) {
        deadline = min(deadline ?? moment, moment)
    }

    func isReady(_ offset: Slot?) -> Bool {
        offset.map { files[$0].revents != 0 } ?? false
    }

    mutating func wait() {
        var milliseconds: Int32 = -1
        // Rounded up: otherwise the last fraction of a millisecond would be spent in calls that don't wait.
        if let deadline { milliseconds = Int32(clamping: max(0, (deadline - .now).inMilliseconds + 1)) }
        let count = poll(&files, nfds_t(files.count), milliseconds)
        if count <= 0 { for index in files.indices { files[index].revents = 0 } }
        if files[0].revents != 0 { bell.silence() }
    }
}
