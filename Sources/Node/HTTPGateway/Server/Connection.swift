import NIOConcurrencyHelpers

/// A client's connection, as routes see it.
final class Connection: Sendable {
    private struct State {
        var endsWaits = false
        var isSurplus = false
        var isEncrypted = false
        var address = ""
        var whenWaitsEnd: (@Sendable () -> Void)?
    }

    private let state = NIOLockedValueBox(State())
    private let unsent: UnsentAnswers
    /// Runs the tasks of its requests.
    let executor: EventLoopTaskExecutor?

    init(_ unsent: UnsentAnswers, executor: EventLoopTaskExecutor? = nil) {
        self.unsent = unsent
        self.executor = executor
    }

    /// Counts bytes of an answer that wait for the client; negative when they no longer do.
    func addUnsent(_ bytes: Int) { unsent.add(bytes, of: self) }

    /// The client's IP address.
    var address: String {
        get { state.withLockedValue { $0.address } }
        set { state.withLockedValue { $0.address = newValue } }
    }

    var isEncrypted: Bool {
        get { state.withLockedValue { $0.isEncrypted } }
        set { state.withLockedValue { $0.isEncrypted = newValue } }
    }

    /// There are too many: it is answered with 429 and closed.
    var isSurplus: Bool { state.withLockedValue { $0.isSurplus } }
    func refuse() { state.withLockedValue { $0.isSurplus = true } }

    /// The client has left, or probably has.
    func endWaits() {
        let action = state.withLockedValue { state in
            state.endsWaits = true
            defer { state.whenWaitsEnd = nil }
            return state.whenWaitsEnd
        }
        action?()
    }

    /// Sets what happens at `endWaits`; at once, if that was called. Requests of a connection are answered one after
    /// another, so there is one action at a time; nil for none.
    func whenWaitsEnd(_ action: (@Sendable () -> Void)?) {
        let endsWaits = state.withLockedValue { state in
            state.whenWaitsEnd = state.endsWaits ? nil : action
            return state.endsWaits
        }
        if endsWaits { action?() }
    }
}
