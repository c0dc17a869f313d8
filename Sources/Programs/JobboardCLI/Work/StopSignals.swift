import CommandSupport
import Dispatch
import Glibc
import ServiceLifecycle
import Synchronization

/// The signals that end a worker. As a service, it ends at the first of them.
///
/// A service manager may signal the worker and then its commands. `hasArrived` waits for the handler, so that it does not lose
/// the race with such a command's end as a stream of signals would.
final class StopSignals: Service {
    /// Signals within this time of the first count as one: `timeout` signals its command, and then its process group.
    private static let echo = Duration.milliseconds(200)
    /// The last signal's number; 0 for none.
    private static let received = Atomic<Int32>(0)
    /// The descriptor by which the handler rings the bell.
    private static let bellFile = Atomic<Int32>(-1)
    private static let asking = Mutex(())
    /// On Linux, `signal` is an atomic operation and `sem_post`, which a handler may call.
    private static let answered = DispatchSemaphore(value: 0)
    private static let all = [SIGINT, SIGTERM, SIGHUP]

    private let bell: Bell
    private let arrivals: AsyncStream<Void>
    nonisolated(unsafe) private let source: any DispatchSourceRead

    /// Traps the signals for the rest of the process, which the instance must last for. `first` and `again` are called at
    /// the first signal and at each later one.
    init(ignoringHangup: Bool, first: @escaping @Sendable () -> Void, again: @escaping @Sendable () -> Void)
        throws(CommandFailure)
    {
        let bell = try Bell()
        let (arrivals, arrived) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        self.bell = bell
        self.arrivals = arrivals
        source = DispatchSource.makeReadSource(fileDescriptor: bell.file)
        let start = Mutex<ContinuousClock.Instant?>(nil)
        source.setEventHandler { @Sendable in
            bell.silence()
            arrived.yield()
            start.withLock { start in
                if let start { return .now - start > Self.echo ? again() : () }
                start = .now
                first()
            }
        }
        source.activate()
        // Static properties are initialised at their first use, which must not be in the handler.
        Self.received.store(0, ordering: .releasing)
        _ = Self.answered
        Self.bellFile.store(bell.ringingFile, ordering: .releasing)
        var action = sigaction()
        action.sa_flags = SA_RESTART
        sigfillset(&action.sa_mask)
        action.__sigaction_handler.sa_handler = { _ in StopSignals.answered.signal() }
        sigaction(SIGURG, &action, nil)
        action.__sigaction_handler.sa_handler = { number in
            let before = errno
            var byte: UInt8 = 1
            StopSignals.received.store(number, ordering: .releasing)
            _ = write(StopSignals.bellFile.load(ordering: .acquiring), &byte, 1)
            errno = before
        }
        for number in Self.all where number != SIGHUP || !ignoringHangup { sigaction(number, &action, nil) }
    }

    /// Whether a signal was sent, even if its handler has not run yet.
    static var hasArrived: Bool {
        guard bellFile.load(ordering: .acquiring) >= 0 else { return false }
        // Only the main thread takes signals: one at a time, and the lowest number first. Once it has handled this one, it has
        // handled all earlier stop signals. `sigpending` would miss one that the thread has taken but not handled yet.
        asking.withLock { _ in
            // Discard answers to signals from other processes.
            while answered.wait(timeout: .now()) == .success {}
            kill(getpid(), SIGURG)
            answered.wait()
        }
        return last != 0
    }

    static var last: Int32 { received.load(ordering: .acquiring) }

    /// Whether a process was ended by one of the signals, or says so in its exit code as shells do.
    static func hasEnded(_ end: RunningProcess.End) -> Bool { all.contains { end == .signalled($0) || end == .exited(128 + $0) } }

    func run() async throws {
        ServiceManager.notify("READY=1")
        await cancelWhenGracefulShutdown { [arrivals] in
            for await _ in arrivals { break }
        }
        ServiceManager.notify("STOPPING=1")
    }
}
