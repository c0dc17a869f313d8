package import BoardRules

/// A session that owns claims: they last as long as it does, with one heartbeat for all of them.
///
/// It ends when it is closed, or when the cluster has heard no heartbeat of it for its time to live. Then all its claims are
/// given back at once. `JobboardWorker` opens one and keeps it alive by itself.
public struct JobSession: Sendable, Equatable {
    /// The session's number, which its claims show as `Job.session`.
    public let number: UInt64
    /// The name under which it was opened, for people.
    public let worker: String
    /// How long it may be silent.
    public let ttl: Duration
    /// Proves that the session belongs to this client.
    package let token: SessionToken

    package init(number: UInt64, worker: String, ttl: Duration, token: SessionToken) {
        self.number = number
        self.worker = worker
        self.ttl = ttl
        self.token = token
    }

    /// What a request has in place of the session's key.
    package var secret: SessionKey { SessionKey(high: token.high, low: token.low) }
}
