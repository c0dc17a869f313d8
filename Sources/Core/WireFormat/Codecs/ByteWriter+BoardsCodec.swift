package import BoardRules

extension ByteWriter {
    mutating func boards(_ page: BoardsPage) {
        let hasFlow = page.boards.contains { $0.flow != BoardsPage.FlowCounts() }
        let hasSuspended = page.boards.contains { $0.flow.suspended > 0 }
        let hasClaims = page.boards.contains { $0.claimedSince != nil }
        varint(flag(page.next != nil, 0) | flag(hasFlow, 1) | flag(hasSuspended, 2) | flag(hasClaims, 3))
        varint(page.position)
        if let name = page.next { string(name) }
        varint(UInt64(page.boards.count))
        for board in page.boards {
            self.board(board)
        }
        // At the end, where clients of 0.1.0 skip it.
        if hasFlow { for board in page.boards { flowCounts(board.flow) } }
        if hasSuspended { for board in page.boards { varint(board.flow.suspended) } }
        for board in page.boards where hasClaims {
            bool(board.claimedSince != nil)
            if let time = board.claimedSince { timestamp(time) }
        }
    }

    private mutating func board(_ board: BoardsPage.Board) {
        let flags = flag(board.readySince != nil, 0) | UInt64(board.stopped.rawValue) << 1 | flag(board.pausedNames > 0, 3)
        // Older clients ignore unknown flags. In a status, they would take a further field for the limit in bytes.
        varint(flags | board.flow.held << 16)
        string(board.name)
        varint(board.unclaimed)
        varint(board.ready)
        varint(board.claimed)
        varint(board.complete)
        varint(board.trashed)
        if let time = board.readySince { timestamp(time) }
        if board.pausedNames > 0 { varint(board.pausedNames) }
    }

    mutating func status(_ status: BoardStatus) {
        board(status.summary)
        pauses(status.pauses)
        // The limit in bytes comes last, where older clients skip it. Among the settings, they would take it for a count.
        var older = status.settings
        let most = older.maxBytes.take()
        settings(older)
        if status.summary.flow != BoardsPage.FlowCounts() || most != nil { flowCounts(status.summary.flow) }
        if status.summary.flow.suspended > 0 || most != nil { varint(status.summary.flow.suspended) }
        guard let most else { return }
        signedVarint(Int64(most))
        signedVarint(Int64(status.countedBytes))
    }

    package mutating func pauses(_ pauses: [BoardPause]) {
        varint(UInt64(pauses.count))
        for pause in pauses {
            varint(flag(pause.name != nil, 0) | flag(pause.reason != nil, 1) | flag(pause.until != nil, 2))
            u8(pause.flow.rawValue)
            timestamp(pause.since)
            varint(pause.position)
            if let name = pause.name { string(name) }
            if let reason = pause.reason { string(reason) }
            if let until = pause.until { timestamp(until) }
        }
    }

    package mutating func settings(_ settings: BoardSettings) {
        varint(
            flag(settings.completeJobs != nil, 0) | flag(settings.completeBytes != nil, 1)
                | flag(settings.completeMilliseconds != nil, 2) | flag(settings.trashedMilliseconds != nil, 3)
                | flag(settings.firstBackoffMilliseconds != nil, 4) | flag(settings.longestBackoffMilliseconds != nil, 5)
                | flag(settings.maxJobs != nil, 6) | flag(settings.retryOrder != nil, 7) | flag(settings.maxBytes != nil, 8))
        if let value = settings.completeJobs { varint(UInt64(value)) }
        if let value = settings.completeBytes { varint(value) }
        if let value = settings.completeMilliseconds { varint(value) }
        if let value = settings.trashedMilliseconds { varint(value) }
        if let value = settings.firstBackoffMilliseconds { varint(value) }
        if let value = settings.longestBackoffMilliseconds { varint(value) }
        if let value = settings.maxJobs { signedVarint(Int64(value)) }
        if let value = settings.retryOrder { u8(value.rawValue) }
        if let value = settings.maxBytes { signedVarint(Int64(value)) }
    }
}

extension ByteReader {
    /// The size of the smallest board in bytes: flags, a length and five numbers.
    private static let smallestBoard = 7

    mutating func boards() throws(WireError) -> BoardsPage {
        let flags = try flags(known: 0b1111)
        var page = BoardsPage(boards: [], next: nil, position: try varint())
        if flags.has(0) { page.next = try string() }
        for _ in 0..<(try count(minimumSize: Self.smallestBoard, maximum: AnswerBounds.boards)) {
            page.boards.append(try board())
        }
        if flags.has(1) { for index in page.boards.indices { try flowCounts(into: &page.boards[index].flow) } }
        if flags.has(2) { for index in page.boards.indices { page.boards[index].flow.suspended = try varint() } }
        for index in page.boards.indices where flags.has(3) {
            if try bool() { page.boards[index].claimedSince = try timestamp() }
        }
        guard flags.has(3) == page.boards.contains(where: { $0.claimedSince != nil }) else {
            throw WireError("an empty list of oldest claims")
        }
        return page
    }

    private mutating func board() throws(WireError) -> BoardsPage.Board {
        let flags = try self.flags(known: 0b1111 | .max << 16)
        var board = BoardsPage.Board(name: try string())
        board.flow.held = flags >> 16
        board.unclaimed = try varint()
        board.ready = try varint()
        board.claimed = try varint()
        board.complete = try varint()
        board.trashed = try varint()
        if flags.has(0) { board.readySince = try timestamp() }
        if flags.has(3) { board.pausedNames = try varint() }
        board.stopped = BoardFlow(rawValue: UInt8(flags >> 1 & 0b11))
        return board
    }

    mutating func boardStatus() throws(WireError) -> BoardStatus {
        var summary = try board()
        let pauses = try self.pauses()
        var settings = try self.settings()
        if remaining > 0 { try flowCounts(into: &summary.flow) }
        if remaining > 0 { summary.flow.suspended = try varint() }
        guard remaining > 0 else { return BoardStatus(summary: summary, pauses: pauses, settings: settings) }
        settings.maxBytes = Int(try signedVarint())
        return BoardStatus(summary: summary, pauses: pauses, settings: settings, countedBytes: Int(try signedVarint()))
    }

    package mutating func pauses() throws(WireError) -> [BoardPause] {
        var pauses: [BoardPause] = []
        // The smallest has flags, directions, a time and a position.
        for _ in 0..<(try count(minimumSize: 4, maximum: AnswerBounds.pauses)) {
            let flags = try flags(known: 0b111)
            let flow = try self.flow()
            let since = try timestamp()
            let position = try varint()
            pauses.append(
                BoardPause(
                    name: try flags.has(0) ? string() : nil, flow: flow, reason: try flags.has(1) ? string() : nil, since: since,
                    until: try flags.has(2) ? timestamp() : nil, position: position))
        }
        return pauses
    }

    package mutating func settings() throws(WireError) -> BoardSettings {
        let flags = try flags(known: 0b1_1111_1111)
        var settings = BoardSettings()
        if flags.has(0) { settings.completeJobs = try varint32() }
        if flags.has(1) { settings.completeBytes = try varint() }
        if flags.has(2) { settings.completeMilliseconds = try varint() }
        if flags.has(3) { settings.trashedMilliseconds = try varint() }
        if flags.has(4) { settings.firstBackoffMilliseconds = try varint() }
        if flags.has(5) { settings.longestBackoffMilliseconds = try varint() }
        if flags.has(6) { settings.maxJobs = Int(try signedVarint()) }
        if flags.has(7) { settings.retryOrder = try tag("retry order") }
        if flags.has(8) { settings.maxBytes = Int(try signedVarint()) }
        return settings
    }
}
