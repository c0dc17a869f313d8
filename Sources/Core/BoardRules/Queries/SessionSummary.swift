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

extension BoardMachine {
    /// The sessions after a number, at most `limit`.
    package func sessions(after number: UInt64, limit: Int) -> SessionsPage {
        var page = SessionsPage(sessions: [], next: nil)
        eachOwningSession(after: number) { session in
            guard page.sessions.count < max(1, limit) else {
                page.next = page.sessions.last?.number
                return false
            }
            page.sessions.append(
                SessionSummary(
                    number: session.number, worker: session.who, ttlMilliseconds: session.ttlMilliseconds,
                    claims: session.claims.count, openedOn: session.openedOn))
            return true
        }
        return page
    }

    /// The entities of the sessions after a number that work on a board, or on any if it is nil. Looks at no more than `limit`
    /// sessions, so a page may be empty and still have a next one.
    package func entities(on board: String?, after number: UInt64, limit: Int) -> EntitiesPage {
        var page = EntitiesPage(entities: [], next: nil)
        var (seen, bytes, last) = (0, 0, number)
        eachOwningSession(after: number) { session in
            guard seen < max(1, limit), page.entities.count < Int(limits.pageSessions), bytes < limits.pageBytes else {
                page.next = last
                return false
            }
            for entity in session.entities {
                // By bytes: names of boards are ASCII, and what is asked for may be slow to compare as Unicode.
                if let board, let own = entity.content.board, !own.utf8.elementsEqual(board.utf8) { continue }
                page.entities.append(entity)
                bytes += entity.content.textBytes
            }
            (seen, last) = (seen + 1, session.number)
            return true
        }
        return page
    }

    /// Until `body` returns false.
    private func eachOwningSession(after number: UInt64, _ body: (OwningSession) -> Bool) {
        let all = owningSessions
        var location = all.numbers.location(after: number)
        while let next = all.numbers.element(from: &location), let slot = all.slot(of: next), body(all[slot]) {
            location.moveOn()
        }
    }
}
