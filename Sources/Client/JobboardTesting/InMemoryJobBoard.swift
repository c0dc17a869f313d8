public import Jobboard
import Synchronization

/// A job board in memory, for tests. It follows the same rules as a cluster's boards, without nodes, disks or network, and uses
/// virtual time.
///
/// ```swift
/// let board = InMemoryJobBoard()
/// let job = try await board.post(NewJob("resize", details: Resize(file: "cat.png", width: 320))).job
/// _ = try await board.claim(job.id, worker: "w1")
/// // w1 crashes: its lease expires after 30 s, and a second later another worker can claim the job.
/// board.clock.advance(by: .seconds(60))
/// let again = try await board.claimNextJob(worker: "w2")
/// ```
///
/// It holds any number of boards. It ignores the `timeout` of calls, since answers come at once.
public final class InMemoryJobBoard: NotifyingJobBoard {
    /// The board that a call uses if it names none.
    public let name: String
    /// The clock of the board. Leases expire and delays end when you advance it.
    public let clock: VirtualClock

    let state: Mutex<InMemoryState>

    /// Creates an empty board.
    /// - Parameters:
    ///   - name: the board that a call uses if it names none.
    ///   - clock: pass one to share it with other boards or workers.
    public init(name: String = "default", clock: VirtualClock = VirtualClock()) {
        self.name = name
        self.clock = clock
        state = Mutex(InMemoryState(at: clock.now.elapsed))
        clock.whenMoved { [weak self] now in
            self?.change { state in state.move(to: now.elapsed) }
        }
    }

    /// False after `close`.
    public var isConnected: Bool { state.withLock { !$0.isClosed } }

    /// Does nothing, since there is no connection.
    /// - Throws: `closed` after `close`.
    public func connect() async throws(JobboardError) {
        if !isConnected { throw InMemoryState.closed }
    }

    /// Closes the board: waiting calls and event sequences end with the error `closed`, and so do later calls.
    public func close() async {
        change { $0.close() }
    }

    /// Changes the state, then resumes the callers that got their answers, after the lock is released.
    func change<Result: Sendable>(_ body: (inout InMemoryState) -> Result) -> Result {
        let (result, decided) = state.withLock { state in
            let result = body(&state)
            return (result, state.takeDecided())
        }
        for resume in decided { resume() }
        return result
    }
}
