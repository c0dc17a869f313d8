public import BoardRules

extension JobboardClient: NotifyingJobBoard {
    /// The board that a call uses if it names none.
    public var name: String { board }

    /// Whether the client is connected to a node and the handshake is done.
    public var isConnected: Bool { connection.isOpen }

    /// Connects to a node now instead of at the first call.
    /// - Throws: `unavailable` if no node can be reached in time.
    public func connect() async throws(JobboardError) {
        _ = try await status()
    }

    /// The same as `shutdown`.
    public func close() async {
        await shutdown()
    }

    /// The jobs on the client's board, by priority and then posting order; see `JobBoard`.
    public func jobs(unclaimedOnly: Bool, ensureFresh: Bool) -> JobSequence {
        jobs(states: unclaimedOnly ? [.unclaimed] : [], consistency: ensureFresh ? .linearizable : .stale)
    }

    /// The number of jobs on the client's board, including claimed ones.
    public var jobCount: Int {
        get async throws(JobboardError) { try await count() }
    }

    /// The worker that has claimed the job; nil if it is not claimed.
    /// - Throws: `not_found`.
    public func findOwner(of id: JobID) async throws(JobboardError) -> String? {
        try await owner(of: id)
    }

    /// Waits until the client's board has a claimable job; false if there was none within `timeout`.
    public func wait(timeout: Duration) async throws(JobboardError) -> Bool {
        try await waitForClaimableJob(within: timeout)
    }

    /// Every event of the client's board, exactly once and in order; the same as `watch(from:)`.
    public func events(from position: UInt64?) -> JobEventSequence {
        watch(from: position)
    }
}
