/// A session that owns claims, as a list of sessions shows it.
public struct SessionSummary: Sendable, Equatable {
    /// The session's number, which its claims show as `Job.session`.
    public package(set) var number: UInt64
    /// The name under which it was opened.
    public package(set) var worker: String
    /// How long it may be silent, in milliseconds.
    package var ttlMilliseconds: UInt32
    /// The number of claims that it owns.
    public package(set) var claims: Int
    /// When it was opened.
    public package(set) var openedOn: JobTimestamp
    /// How long it has been silent, in milliseconds.
    package var silentMilliseconds: UInt64?

    package init(
        number: UInt64, worker: String, ttlMilliseconds: UInt32, claims: Int, openedOn: JobTimestamp,
        silentMilliseconds: UInt64? = nil
    ) {
        self.number = number
        self.worker = worker
        self.ttlMilliseconds = ttlMilliseconds
        self.claims = claims
        self.openedOn = openedOn
        self.silentMilliseconds = silentMilliseconds
    }

    /// How long it may be silent before its claims are given back.
    public var ttl: Duration { .milliseconds(ttlMilliseconds) }
    /// How long ago the leader last heard of it; nil if the node that answered does not lead, or has only just begun to.
    public var silence: Duration? { silentMilliseconds.map { .milliseconds($0) } }
}

/// Sessions that own claims, by number.
package struct SessionsPage: Sendable, Equatable {
    package var sessions: [SessionSummary]
    /// The number after which the next page begins; nil at the end.
    package var next: UInt64?

    package init(sessions: [SessionSummary], next: UInt64?) {
        self.sessions = sessions
        self.next = next
    }
}

/// Entities, by the number of their session.
package struct EntitiesPage: Sendable, Equatable {
    package var entities: [Entity]
    /// The number of the session after which the next page begins; nil at the end.
    package var next: UInt64?

    package init(entities: [Entity], next: UInt64?) {
        self.entities = entities
        self.next = next
    }
}
