import BoardRules

extension ByteWriter {
    mutating func caller(_ caller: Caller) { string(caller.token?.secret ?? "") }

    mutating func grant(_ grant: Grant) {
        varint(flag(grant.principal != nil, 0) | flag(grant.boards != nil, 1) | flag(grant.whoPrefix != nil, 2))
        u8(grant.roles.rawValue)
        if let principal = grant.principal { string(principal) }
        if let boards = grant.boards {
            varint(UInt64(boards.count))
            for board in boards { string(board) }
        }
        if let prefix = grant.whoPrefix { string(prefix) }
    }

    mutating func security(_ status: SecurityStatus) {
        bool(status.isStale)
        let numbers = [status.certificateEnd, status.authorityEnd, status.accessDigest, status.plainClients, status.plainPeers]
        for number in numbers + SecurityStatus.Refusal.allCases.map({ status.refusals[$0] ?? 0 }) { varint(number) }
    }
}

extension ByteReader {
    mutating func caller() throws(WireError) -> Caller {
        let text = try string(maximum: JobboardToken.longest)
        guard !text.isEmpty else { return Caller(nil) }
        guard let token = try? JobboardToken(text), token.secret == text else { throw WireError("a malformed token") }
        return Caller(token)
    }

    mutating func grant() throws(WireError) -> Grant {
        let flags = try flags(known: 0b111)
        let roles = AccessRoles(rawValue: try u8())
        var grant = Grant(principal: try flags.has(0) ? string() : nil, roles: roles)
        if flags.has(1) {
            var boards: [String] = []
            for _ in 0..<(try count(minimumSize: 1, maximum: Grant.maxBoards)) { boards.append(try string()) }
            grant.boards = boards
        }
        if flags.has(2) { grant.whoPrefix = try string() }
        return grant
    }

    mutating func security() throws(WireError) -> SecurityStatus {
        var status = SecurityStatus()
        status.isStale = try bool()
        status.certificateEnd = try varint()
        status.authorityEnd = try varint()
        status.accessDigest = try varint()
        status.plainClients = try varint()
        status.plainPeers = try varint()
        for refusal in SecurityStatus.Refusal.allCases { status.refusals[refusal] = try varint() }
        return status
    }
}
