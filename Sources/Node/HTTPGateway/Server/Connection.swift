import NIOConcurrencyHelpers

/// A client's connection, as routes see it.
final class Connection: Sendable {
    private struct State {
        var isGone = false
        var isSurplus = false
        var isEncrypted = false
        var address = ""
        var whenGone: (@Sendable () -> Void)?
    }

    private let state = NIOLockedValueBox(State())
    private let unsent: UnsentAnswers
    /// Runs the tasks of its requests.
    let executor: EventLoopTaskExecutor?

    init(_ unsent: UnsentAnswers, executor: EventLoopTaskExecutor? = nil) {
        (self.unsent, self.executor) = (unsent, executor)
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

    /// The client has closed its side, or all of it.
    var isGone: Bool { state.withLockedValue { $0.isGone } }

    func gone() {
        let action = state.withLockedValue { state in
            state.isGone = true
            defer { state.whenGone = nil }
            return state.whenGone
        }
        action?()
    }

    /// Sets what happens when the client goes away; at once, when it has. Requests of a connection are answered one after
    /// another, so there is one action at a time; nil for none.
    func whenGone(_ action: (@Sendable () -> Void)?) {
        let isGone = state.withLockedValue { state in
            state.whenGone = state.isGone ? nil : action
            return state.isGone
        }
        if isGone { action?() }
    }
}
