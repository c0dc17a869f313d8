import NIOConcurrencyHelpers

/// A worker's session while it lives. The handlers of jobs that were claimed under it wait for the end of their claims.
final class WorkerSession: Sendable {
    /// Why a claim has ended.
    struct End: Sendable {
        var reason: String
        /// The cluster said that the session has ended. Otherwise the claim may have ended by the worker's own verdict, or only
        /// by our clock.
        var isCertain: Bool
        /// A heartbeat no longer named the claim, so `reason` only lists the possible causes.
        var isUnexplained = false
    }

    let session: JobSession
    private let state = NIOLockedValueBox(State())

    private struct State {
        var end: End?
        /// By the fence of the claim.
        var waiters: [UInt64: AsyncStream<End>.Continuation] = [:]
        /// Claims that the last heartbeat named and no handler has.
        var unknown: Set<UInt64> = []
        /// The latest of those that were abandoned for it. Their answer may still arrive.
        var disowned: [UInt64] = []
        /// Is finished when a handler next waits for a claim.
        var idle: AsyncStream<Void>.Continuation?
    }

    init(_ session: JobSession) {
        self.session = session
    }

    /// The fences of the claims that are waited for.
    var fences: Set<UInt64> { state.withLockedValue { Set($0.waiters.keys) } }

    /// Waits until a handler has a claim, or the task is cancelled.
    func waitForClaim() async {
        let (claims, idle) = AsyncStream.makeStream(of: Void.self)
        let isIdle = state.withLockedValue { state in
            if state.waiters.isEmpty { state.idle = idle }
            return state.waiters.isEmpty
        }
        if isIdle { for await _ in claims {} }
    }

    /// The claims that two heartbeats in a row have named, and that no handler has: their answer was lost.
    func strays(among named: [UInt64]) -> Set<UInt64> {
        state.withLockedValue { state in
            let unknown = Set(named).subtracting(state.waiters.keys)
            let strays = unknown.intersection(state.unknown)
            state.unknown = unknown
            state.disowned = (state.disowned + strays).suffix(10_000)
            return strays
        }
    }

    func hasDisowned(_ fence: UInt64) -> Bool { state.withLockedValue { $0.disowned.contains(fence) } }

    /// The session has ended, and all its claims with it.
    func end(_ end: End) {
        state.withLockedValue { $0.end = end }
        for fence in fences { self.end(end, of: fence) }
    }

    /// Ends the claims that were waited for before a heartbeat, and that its answer does not name.
    func end(_ known: Set<UInt64>, except named: [UInt64]) {
        let lost = End(
            reason: "the job was cancelled, or the claim was released or has expired", isCertain: false, isUnexplained: true)
        for fence in known.subtracting(named) { end(lost, of: fence) }
    }

    /// One claim has ended.
    func end(_ end: End, of fence: UInt64) {
        state.withLockedValue { $0.waiters.removeValue(forKey: fence) }?.yield(end)
    }

    /// Waits for the end of a claim; nil if the task is cancelled first.
    func end(of fence: UInt64) async -> End? {
        let (ends, waiter) = AsyncStream.makeStream(of: End.self)
        let (end, idle) = state.withLockedValue { state in
            if state.end == nil { state.waiters[fence] = waiter }
            let idle = state.idle
            state.idle = nil
            return (state.end, idle)
        }
        idle?.finish()
        if let end { return end }
        defer { state.withLockedValue { $0.waiters[fence] = nil } }
        return await ends.first { _ in true }
    }
}
