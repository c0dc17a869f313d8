package import BoardRules

// The encoding of sessions that own claims, and of their entities.

extension ByteWriter {
    package mutating func newEntity(_ entity: NewEntity) {
        varint(flag(entity.board != nil, 0))
        string(entity.kind)
        string(entity.name)
        if let board = entity.board { string(board) }
        byteString(entity.details)
    }

    mutating func sessions(_ page: SessionsPage) {
        varint(flag(page.next != nil, 0))
        if let next = page.next { varint(next) }
        varint(UInt64(page.sessions.count))
        for session in page.sessions {
            varint(flag(session.silentMilliseconds != nil, 0))
            varint(session.number)
            string(session.worker)
            varint(UInt64(session.ttlMilliseconds))
            varint(UInt64(session.claims))
            timestamp(session.openedOn)
            if let silence = session.silentMilliseconds { varint(silence) }
        }
    }

    mutating func entities(_ page: EntitiesPage) {
        varint(flag(page.next != nil, 0))
        if let next = page.next { varint(next) }
        varint(UInt64(page.entities.count))
        for entity in page.entities {
            newEntity(entity.content)
            varint(entity.session)
            string(entity.worker)
            timestamp(entity.registeredOn)
        }
    }
}

extension ByteReader {
    /// The hash of a principal, which is left out if it is 0.
    package mutating func principal() throws(WireError) -> UInt64 {
        let principal = try u64()
        guard principal != 0 else { throw WireError("a field for no principal") }
        return principal
    }

    /// The size of the smallest session in bytes: flags, number, a length and three numbers.
    private static let smallestSession = 6
    /// The size of the smallest entity in bytes: flags, three lengths, a number, a length and a time.
    private static let smallestEntity = 7

    package mutating func newEntity() throws(WireError) -> NewEntity {
        let flags = try flags(known: 0b1)
        return NewEntity(
            kind: try name(), name: try name(), board: try flags.has(0) ? name() : nil, details: try byteString())
    }

    mutating func sessions() throws(WireError) -> SessionsPage {
        let flags = try flags(known: 0b1)
        var page = SessionsPage(sessions: [], next: try flags.has(0) ? varint() : nil)
        for _ in 0..<(try count(minimumSize: Self.smallestSession, maximum: AnswerBounds.sessions)) {
            let flags = try self.flags(known: 0b1)
            var session = SessionSummary(
                number: try varint(), worker: try string(), ttlMilliseconds: try varint32(), claims: Int(try varint32()),
                openedOn: try timestamp())
            if flags.has(0) { session.silentMilliseconds = try varint() }
            page.sessions.append(session)
        }
        return page
    }

    mutating func entities() throws(WireError) -> EntitiesPage {
        let flags = try flags(known: 0b1)
        var page = EntitiesPage(entities: [], next: try flags.has(0) ? varint() : nil)
        for _ in 0..<(try count(minimumSize: Self.smallestEntity, maximum: AnswerBounds.entities)) {
            let content = try newEntity()
            page.entities.append(
                Entity(content, session: try varint(), worker: try string(), registeredOn: try timestamp()))
        }
        return page
    }
}
