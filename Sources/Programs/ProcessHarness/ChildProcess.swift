package import CommandSupport
import Dispatch
import FoundationEssentials
import Glibc
import NodeServer
import Synchronization

/// A process that was started for a test, a measurement or a demonstration. It is killed when this process ends, however it
/// ends.
package final class ChildProcess: Sendable {
    package typealias End = RunningProcess.End

    package let name: String
    /// The file with its output; nil if that goes elsewhere.
    package let log: String?
    private let process: RunningProcess
    private let exit: ProcessExit

    /// Starts the process, with its output and its standard error in a file.
    /// - Parameter words: the program and its arguments.
    package convenience init(_ name: String, _ words: [String], log: String) throws(CommandFailure) {
        let file = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw .failed("can't write \(log)") }
        defer { close(file) }
        try self.init(name, words, output: file, log: log)
    }

    /// Starts the process, with its output and its standard error at an open descriptor.
    package init(_ name: String, _ words: [String], output: Int32, log: String? = nil) throws(CommandFailure) {
        self.name = name
        self.log = log
        let nothing = open("/dev/null", O_RDONLY | O_CLOEXEC)
        guard nothing >= 0 else { throw .failed("can't open /dev/null") }
        defer { close(nothing) }
        exit = ProcessExit()
        process = try Self.start(words, .init(input: nothing, output: output, error: output), exit)
    }

    /// Starts the process on a thread that then waits for its end: the system kills the process when the thread that started it
    /// ends.
    private static func start(
        _ words: [String], _ streams: Spawn.Streams, _ exit: ProcessExit
    ) throws(CommandFailure) -> RunningProcess {
        // Without the variables that give options: a user's `JOBBOARD_BOARD` is not meant for a cluster of its own.
        let environment = SystemText.environment.filter { !$0.starts(with: Array("JOBBOARD_".utf8)) }
        let command = Spawn.Command(words: words.map { Array($0.utf8) }, environment: environment, diesWithThread: true)
        let start = ProcessStart()
        do {
            try SystemThread.start("child") {
                do throws(StartFailure) {
                    let process = RunningProcess(pid: try Spawn.start(command, streams: streams))
                    start.finish(.success(process))
                    exit.finish(process.wait())
                } catch {
                    start.finish(.failure(error))
                }
            }
            return try start.result.get()
        } catch {
            throw .failed("\(error)")
        }
    }

    package var pid: Int32 { process.pid }

    /// How it ended; nil while it runs.
    package var ended: End? { exit.end }

    /// Waits until it has ended, also in a cancelled task.
    package func end() async -> End {
        await withCheckedContinuation { continuation in exit.whenFinished { continuation.resume(returning: $0) } }
    }

    /// Blocks the calling thread until the process has ended.
    package func waitUntilEnded() -> End {
        let isOver = DispatchSemaphore(value: 0)
        exit.whenFinished { _ in isOver.signal() }
        isOver.wait()
        return exit.end ?? .unknown
    }

    /// Sends a signal, unless the process has ended.
    package func signal(_ number: Int32) {
        process.signal(number)
    }

    /// Sends SIGKILL, so that the process can't clean up.
    package func kill() {
        process.signal(SIGKILL)
    }

    /// Sends SIGTERM, and SIGKILL ten seconds later. Waits until the process has ended.
    package func stop() async -> End {
        process.signal(SIGTERM)
        DispatchQueue.global().asyncAfter(deadline: .now() + .seconds(10)) { [process] in process.signal(SIGKILL) }
        return await end()
    }

    /// The last line that it wrote, for an error message.
    package var lastLine: String {
        guard let log else { return "its output is not in a file" }
        var tail = LineTail()
        tail.add(Array(FileManager.default.contents(atPath: log)?.suffix(4096) ?? Data()))
        return tail.line
    }
}

/// The result of starting a process on another thread.
private final class ProcessStart: Sendable {
    private let isKnown = DispatchSemaphore(value: 0)
    private let outcome = Mutex<Result<RunningProcess, StartFailure>?>(nil)

    func finish(_ result: Result<RunningProcess, StartFailure>) {
        outcome.withLock { $0 = result }
        isKnown.signal()
    }

    /// Blocks the calling thread until the result is known. To be read once.
    var result: Result<RunningProcess, StartFailure> {
        isKnown.wait()
        guard let result = outcome.withLock({ $0 }) else { preconditionFailure("a start was finished without a result") }
        return result
    }
}

/// How a process ended, once it has.
private final class ProcessExit: Sendable {
    private enum State {
        case running([@Sendable (ChildProcess.End) -> Void])
        case ended(ChildProcess.End)
    }

    private let state = Mutex(State.running([]))

    var end: ChildProcess.End? {
        state.withLock { if case .ended(let end) = $0 { end } else { nil } }
    }

    func finish(_ end: ChildProcess.End) {
        let waiting = state.withLock { state in
            defer { state = .ended(end) }
            guard case .running(let waiting) = state else { preconditionFailure("a process ended twice") }
            return waiting
        }
        for body in waiting { body(end) }
    }

    /// Calls `body` when the process has ended, or at once if it already has.
    func whenFinished(_ body: @escaping @Sendable (ChildProcess.End) -> Void) {
        let end = state.withLock { state -> ChildProcess.End? in
            switch state {
            case .ended(let end): return end
            case .running(let waiting):
                state = .running(waiting + [body])
                return nil
            }
        }
        if let end { body(end) }
    }
}
