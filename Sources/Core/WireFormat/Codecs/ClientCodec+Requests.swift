import BoardRules

extension ClientCodec {
    private enum Tag: UInt8 {
        case write = 1
        case job = 2
        case owner = 3
        case jobs = 4
        case count = 5
        case status = 6
        case waitForClaimable = 7
        case waitForEnd = 8
        case watch = 9
        case cancel = 10
        case digest = 11
        case session = 12
        case boards = 13
        case heartbeat = 20
        case sessions = 21
        case entities = 22
        case board = 30
        case history = 40
        case explain = 50
        case explainClaim = 51
        case bulkOperations = 60
        case bulkPreview = 61
        case transferLeadership = 70
        case raiseFormat = 71
        case changeMembers = 72
        case maintenance = 73
        case caller = 80
        case backup = 90
        case flow = 100
        case follow = 110
        case waitForAnswer = 111
    }

    /// Appends a request's whole frame.
    package static func append(_ request: Request, number: UInt64, for caller: Caller? = nil, to output: inout [UInt8]) {
        ByteWriter.onStack { writer in
            appendFrame(request, number: number, for: caller, to: &writer)
            writer.append(to: &output)
        }
    }

    private static func appendFrame(_ request: Request, number: UInt64, for caller: Caller?, to writer: inout ByteWriter) {
        let frame = writer.beginFrame()
        writer.u8(tag(request).rawValue)
        writer.varint(number)
        RequestEnvelope(of: request, for: caller).append(to: &writer)
        switch request {
        case .session(let local, let token, let ttlMilliseconds, let resumed):
            writer.varint(flag(resumed, 0))
            writer.varint(local)
            writer.pair(high: token.high, low: token.low)
            writer.varint(UInt64(ttlMilliseconds))
        case .write(let call, let sending):
            writer.varint(flag(sending.isRepeated, 0) | flag(sending.session != nil, 1))
            writer.varint(sending.term)
            writer.varint(UInt64(sending.waitMilliseconds))
            if let token = sending.session { writer.pair(high: token.high, low: token.low) }
            CommandCodec.append(call, to: &writer)
        case .read(let query, let fresh):
            writer.bool(fresh)
            append(query, to: &writer)
        case .waitForClaimable(let board, let milliseconds):
            writer.string(board)
            writer.varint(UInt64(milliseconds))
        case .waitForEnd(let board, let job, let milliseconds):
            writer.string(board)
            writer.jobID(job)
            writer.varint(UInt64(milliseconds))
        case .follow(let query, let milliseconds):
            writer.outputQuery(query)
            writer.varint(UInt64(milliseconds))
        case .waitForAnswer(let board, let request, let milliseconds):
            for text in [board, request] { writer.string(text) }
            writer.varint(UInt64(milliseconds))
        case .watch(let board, let cursor, let filter):
            writer.varint(flag(board != nil, 0) | flag(cursor != nil, 1) | flag(!filter.isEmpty, 2))
            if let board { writer.string(board) }
            if let cursor { writer.string(cursor.text) }
            if !filter.isEmpty { writer.filter(filter) }
        case .heartbeat(let token): writer.pair(high: token.high, low: token.low)
        case .transferLeadership(let term, let node):
            writer.varint(flag(node != nil, 0))
            writer.varint(term)
            if let node { writer.varint(node) }
        case .raiseFormat(let format): writer.u16(format)
        case .changeMembers(let change): writer.memberChange(change)
        case .cancel(let other):
            writer.varint(other)
        }
        writer.endFrame(frame)
    }

    /// Reads a request's body. Throws an error that `isNewer` for a request of a newer client, which can be answered under its
    /// `number`.
    package static func decodeRequest(
        _ body: UnsafeRawBufferPointer
    ) throws(WireError) -> (number: UInt64, request: Request) {
        var caller: Caller?
        let decoded = try decodeRequest(body, caller: &caller)
        guard caller == nil else { throw .newer("a request on behalf of another caller") }
        return decoded
    }

    /// The same for a receiver that takes requests which a gateway makes for its callers.
    package static func decodeRequest(
        _ body: UnsafeRawBufferPointer, caller: inout Caller?
    ) throws(WireError) -> (number: UInt64, request: Request) {
        var reader = ByteReader(body)
        let tag: Tag = try reader.tag("request")
        let number = try reader.varint()
        let envelope = try RequestEnvelope(from: &reader)
        caller = envelope.caller
        var request = try decodeRequest(tag, &reader)
        envelope.complete(&request)
        try reader.finish()
        return (number, request)
    }

    /// The number of a request that this version can't read, or of the request that such an answer is for. It is always in the
    /// same place.
    package static func number(of body: UnsafeRawBufferPointer) throws(WireError) -> UInt64 {
        var reader = ByteReader(body)
        _ = try reader.u8()
        return try reader.varint()
    }

    private static func tag(_ request: Request) -> Tag {
        switch request {
        case .session: .session
        case .write: .write
        case .read(.job, _): .job
        case .read(.owner, _): .owner
        case .read(.jobs, _): .jobs
        case .read(.count, _): .count
        case .read(.boards, _): .boards
        case .read(.explain, _): .explain
        case .read(.explainClaim, _): .explainClaim
        case .read(.sessions, _): .sessions
        case .read(.entities, _): .entities
        case .read(.board, _): .board
        case .read(.history, _): .history
        case .read(.bulkOperations, _): .bulkOperations
        case .read(.bulkPreview, _): .bulkPreview
        case .read(.status, _): .status
        case .read(.digest, _): .digest
        case .read(.caller, _): .caller
        case .read(.backup, _): .backup
        case .read(.maintenance, _): .maintenance
        case .read(.flow, _): .flow
        case .waitForClaimable: .waitForClaimable
        case .waitForEnd: .waitForEnd
        case .follow: .follow
        case .waitForAnswer: .waitForAnswer
        case .watch: .watch
        case .heartbeat: .heartbeat
        case .transferLeadership: .transferLeadership
        case .raiseFormat: .raiseFormat
        case .changeMembers: .changeMembers
        case .cancel: .cancel
        }
    }

    private static func decodeRequest(_ tag: Tag, _ reader: inout ByteReader) throws(WireError) -> Request {
        switch tag {
        case .session:
            let flags = try reader.flags(known: 0b1)
            let local = try reader.varint()
            let (high, low) = try reader.pair()
            return .session(
                local: local, SessionToken(high: high, low: low), ttlMilliseconds: try reader.varint32(), resumed: flags.has(0))
        case .write:
            let flags = try reader.flags(known: 0b11)
            var sending = Sending(
                term: try reader.varint(), isRepeated: flags.has(0), waitMilliseconds: try reader.varint32())
            if flags.has(1) {
                let (high, low) = try reader.pair()
                sending.session = SessionToken(high: high, low: low)
            }
            return .write(try CommandCodec.decodeOne(&reader), sending)
        case .job, .owner, .jobs, .count, .boards, .board, .sessions, .entities, .history, .explain, .explainClaim, .status,
            .digest, .bulkOperations, .bulkPreview, .caller, .backup, .maintenance, .flow:
            let fresh = try reader.bool()
            return .read(try decodeQuery(tag, &reader), fresh: fresh)
        case .waitForClaimable:
            return .waitForClaimable(board: try reader.name(), milliseconds: try reader.varint32())
        case .waitForEnd:
            return .waitForEnd(board: try reader.name(), job: try reader.jobID(), milliseconds: try reader.varint32())
        case .follow: return .follow(try reader.outputQuery(), milliseconds: try reader.varint32())
        case .waitForAnswer:
            return .waitForAnswer(board: try reader.name(), request: try reader.name(), milliseconds: try reader.varint32())
        case .watch:
            let flags = try reader.flags(known: 0b111)
            let board = try flags.has(0) ? reader.name() : nil
            let cursor = try flags.has(1) ? JobEvent.Cursor(text: reader.string(maximum: RequestBounds.watchCursorBytes)) : nil
            let filter = try flags.has(2) ? reader.filter() : JobFilter()
            guard flags.has(2) == !filter.isEmpty else { throw WireError("an empty filter") }
            return .watch(board: board, after: cursor, filter: filter)
        case .heartbeat:
            let (high, low) = try reader.pair()
            return .heartbeat(SessionToken(high: high, low: low))
        case .transferLeadership:
            let flags = try reader.flags(known: 0b1)
            return .transferLeadership(term: try reader.varint(), to: try flags.has(0) ? reader.varint() : nil)
        case .raiseFormat: return .raiseFormat(try reader.u16())
        case .changeMembers: return .changeMembers(try reader.memberChange())
        case .cancel:
            return .cancel(try reader.varint())
        }
    }

    private static func append(_ query: Query, to writer: inout ByteWriter) {
        switch query {
        case .job(let board, let id):
            writer.varint(flag(board != nil, 0))
            if let board { writer.string(board) }
            writer.jobID(id)
        case .owner(let board, let id):
            writer.string(board)
            writer.jobID(id)
        case .jobs(let query):
            append(query, to: &writer)
        case .count(let board, let state):
            writer.varint(flag(state != nil, 0))
            writer.string(board)
            if let state { writer.u8(state.rawValue) }
        case .boards(let name, let limit):
            writer.string(name)
            writer.varint(UInt64(limit))
        case .board(let name):
            writer.string(name)
        case .explain(let board, let id):
            writer.string(board)
            writer.jobID(id)
        case .explainClaim(let want):
            CommandCodec.append(want, to: &writer)
        case .sessions(let number, let limit):
            writer.varint(number)
            writer.varint(UInt64(limit))
        case .entities(let board, let number, let limit):
            writer.varint(flag(board != nil, 0))
            if let board { writer.string(board) }
            writer.varint(number)
            writer.varint(UInt64(limit))
        case .history(let query): writer.history(query)
        case .bulkPreview(let want, let cursor): writer.bulkPreview(want, from: cursor)
        case .backup(let step): writer.backupStep(step)
        case .maintenance(let step): writer.maintenance(step)
        case .flow(let board, let query):
            writer.string(board)
            writer.flowQuery(query)
        case .status, .digest, .bulkOperations, .caller:
            break
        }
    }

    private static func decodeQuery(_ tag: Tag, _ reader: inout ByteReader) throws(WireError) -> Query {
        switch tag {
        case .job:
            let flags = try reader.flags(known: 0b1)
            return .job(board: try flags.has(0) ? reader.name() : nil, try reader.jobID())
        case .owner:
            return .owner(board: try reader.name(), try reader.jobID())
        case .jobs:
            return .jobs(try decodeJobsQuery(&reader))
        case .count:
            let flags = try reader.flags(known: 0b1)
            let board = try reader.name()
            return .count(board: board, state: try flags.has(0) ? reader.tag("job state") : nil)
        case .boards:
            return .boards(from: try reader.name(), limit: try reader.varint32())
        case .board:
            return .board(try reader.name())
        case .explain:
            return .explain(board: try reader.name(), try reader.jobID())
        case .explainClaim:
            let want = try CommandCodec.decodeClaimNext(&reader)
            guard want.names.isEmpty else { throw .newer("an explanation of a claim with several names") }
            return .explainClaim(want)
        case .sessions:
            return .sessions(after: try reader.varint(), limit: try reader.varint32())
        case .entities:
            let flags = try reader.flags(known: 0b1)
            return .entities(
                board: try flags.has(0) ? reader.name() : nil, after: try reader.varint(), limit: try reader.varint32())
        case .history:
            return .history(try reader.historyQuery())
        case .bulkOperations: return .bulkOperations
        case .caller: return .caller
        case .backup: return .backup(try reader.backupStep())
        case .maintenance: return .maintenance(try reader.maintenance())
        case .flow: return .flow(board: try reader.name(), try reader.flowQuery())
        case .bulkPreview: return try reader.bulkPreviewQuery()
        case .status:
            return .status
        case .digest:
            return .digest
        case .session, .write, .waitForClaimable, .waitForEnd, .watch, .heartbeat, .transferLeadership, .raiseFormat,
            .changeMembers, .cancel, .follow, .waitForAnswer:
            fatalError("request tag \(tag) is not a query")
        }
    }

    private static func append(_ query: JobsQuery, to writer: inout ByteWriter) {
        writer.varint(
            flag(query.cursor != nil, 0) | flag(query.isNewestFirst, 1) | flag(query.shortID != nil, 2) | flag(query.isStored, 3))
        writer.string(query.board)
        writer.varint(UInt64(UInt32(clamping: query.limit)))
        if let cursor = query.cursor { writer.string(cursor.text) }
        writer.filter(query.filter)
        if let digits = query.shortID { writer.varint(UInt64(digits)) }
    }

    private static func decodeJobsQuery(_ reader: inout ByteReader) throws(WireError) -> JobsQuery {
        let flags = try reader.flags(known: 0b1111)
        let board = try reader.name()
        let limit = Int(try reader.varint32())
        let cursor = try flags.has(0) ? JobsQuery.Cursor(text: reader.string(maximum: RequestBounds.cursorBytes)) : nil
        var query = JobsQuery(board: board, filter: try reader.filter(), limit: limit, cursor: cursor)
        query.isNewestFirst = flags.has(1)
        query.isStored = flags.has(3)
        query.shortID = try flags.has(2) ? reader.varint32() : nil
        return query
    }
}
