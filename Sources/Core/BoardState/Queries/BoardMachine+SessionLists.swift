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
        var seen = 0
        var bytes = 0
        var last = number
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
            seen = seen + 1
            last = session.number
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
