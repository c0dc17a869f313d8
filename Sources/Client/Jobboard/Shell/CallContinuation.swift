/// Resumes the task that waits for a call's reply. It must be resumed exactly once.
///
/// Debug builds, and so all tests, check this. Release builds don't, since each checked continuation costs an allocation.
#if DEBUG
    package typealias CallContinuation = CheckedContinuation<Reply, Never>

    func withCallContinuation(
        isolation: isolated (any Actor)? = #isolation, _ body: (CallContinuation) -> Void
    ) async -> Reply {
        await withCheckedContinuation(isolation: isolation) { body($0) }
    }
#else
    package typealias CallContinuation = UnsafeContinuation<Reply, Never>

    @inline(__always)
    func withCallContinuation(
        isolation: isolated (any Actor)? = #isolation, _ body: (CallContinuation) -> Void
    ) async -> Reply {
        await withUnsafeContinuation(isolation: isolation) { body($0) }
    }
#endif
