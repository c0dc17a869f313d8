import Consensus
import Dispatch
import EventLog
import NodeEngine
import Synchronization

/// Lets the backups' queue wait for details from the engine, one batch at a time.
final class DetailsBorrower: Sendable {
    private struct State {
        /// The number of the last question.
        var number: UInt64 = 0
        var loan: DetailsLoan?
        var isStopped = false
    }

    private static let timeout = DispatchTimeInterval.seconds(120)

    private let ask: @Sendable (EngineInput) -> Void
    private let state = Mutex(State())
    private let answered = DispatchSemaphore(value: 0)

    init(ask: @escaping @Sendable (EngineInput) -> Void) { self.ask = ask }

    func borrow(_ references: [DetailsReference]) throws(EventLogError) -> DetailsLoan {
        state.withLock { state in
            state.number = state.number + 1
            state.loan = nil
            if !state.isStopped { ask(.details(.wantedForBackup(state.number, references))) }
        }
        let deadline = DispatchTime.now() + Self.timeout
        while state.withLock({ !$0.isStopped }), answered.wait(timeout: deadline) == .success {
            if let loan = state.withLock({ $0.loan.take() }) { return loan }
        }
        throw EventLogError(.missing, "the search for details that its files lack has not ended")
    }

    /// Takes the engine's answer.
    func take(_ loan: DetailsLoan) {
        state.withLock { if $0.number == loan.number { $0.loan = loan } }
        answered.signal()
    }

    /// To be called before the loop ends.
    func stop() {
        state.withLock { $0.isStopped = true }
        answered.signal()
    }
}
