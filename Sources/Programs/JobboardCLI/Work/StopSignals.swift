import CommandSupport
import Dispatch
import Glibc
import ServiceLifecycle
import Synchronization

/// The signals that end a worker. As a service, it ends at the first of them.
///
/// A service manager may signal the worker and then its commands. `hasArrived` asks the kernel, so that it does not lose the race
/// with such a command's end as a stream of signals would. Only the instant before the handler runs is not covered.
final class StopSignals: Service {
    /// Signals within this time of the first count as one: `timeout` signals its command, and then its process group.
    private static let echo = Duration.milliseconds(200)
    private static let received = Atomic(false)
    /// The descriptor by which the handler rings the bell.
    private static let bellFile = Atomic<Int32>(-1)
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
        (self.bell, self.arrivals) = (bell, arrivals)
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
        Self.received.store(false, ordering: .releasing)
        Self.bellFile.store(bell.ringingFile, ordering: .releasing)
        var action = sigaction()
        action.sa_flags = SA_RESTART
        action.__sigaction_handler.sa_handler = { _ in
            let before = errno
            var byte: UInt8 = 1
            StopSignals.received.store(true, ordering: .releasing)
            _ = write(StopSignals.bellFile.load(ordering: .acquiring), &byte, 1)
            errno = before
        }
        for number in Self.all where number != SIGHUP || !ignoringHangup { sigaction(number, &action, nil) }
    }

    /// Whether a signal was sent, even if its handler has not run yet.
    static var hasArrived: Bool {
        var (wanted, before, pending) = (sigset_t(), sigset_t(), sigset_t())
        for number in all { sigaddset(&wanted, number) }
        // `sigpending` reports only the signals that this thread blocks.
        pthread_sigmask(SIG_BLOCK, &wanted, &before)
        sigpending(&pending)
        pthread_sigmask(SIG_SETMASK, &before, nil)
        let isPending = all.contains { sigismember(&pending, $0) == 1 && ($0 != SIGHUP || !Hangup.isIgnored) }
        return isPending || received.load(ordering: .acquiring)
    }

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
