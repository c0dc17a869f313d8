import NIOConcurrencyHelpers

/// A worker's session while it lives. The handlers of jobs that were claimed under it wait for the end of their claims.
final class HeldSession: Sendable {
    /// Why a claim has ended.
    struct End: Sendable {
        var reason: String
        /// The cluster said that the session has ended. Otherwise the claim may have ended by the worker's own verdict, or only
        /// by our clock.
        var isCertain: Bool
    }

    let session: JobSession
    private let state = NIOLockedValueBox(State())

    private struct State {
        var end: End?
        /// By the fence of the claim.
        var waiters: [UInt64: AsyncStream<End>.Continuation] = [:]
    }

    init(_ session: JobSession) {
        self.session = session
    }

    /// The fences of the claims that are waited for.
    var fences: Set<UInt64> { state.withLockedValue { Set($0.waiters.keys) } }

    /// The session has ended, and all its claims with it.
    func end(_ end: End) {
        state.withLockedValue { $0.end = end }
        for fence in fences { self.end(end, of: fence) }
    }

    /// One claim has ended.
    func end(_ end: End, of fence: UInt64) {
        state.withLockedValue { $0.waiters.removeValue(forKey: fence) }?.yield(end)
    }

    /// Waits for the end of a claim; nil if the task is cancelled first.
    func end(of fence: UInt64) async -> End? {
        let (ends, waiter) = AsyncStream.makeStream(of: End.self)
        let end = state.withLockedValue { state in
            if state.end == nil { state.waiters[fence] = waiter }
            return state.end
        }
        if let end { return end }
        defer { state.withLockedValue { $0.waiters[fence] = nil } }
        return await ends.first { _ in true }
    }
}
