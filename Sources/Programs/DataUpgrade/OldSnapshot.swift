import BoardRules
import DequeModule
import WireFormat

/// Reads the state in a snapshot of 8e58e42, from pieces that can be cut anywhere.
///
/// The bytes are `jsnp`, the number 1, and records that follow their length: the counters; for each of the sections boards, jobs,
/// complete jobs, sessions and events, its kind and count and then its items; and the end. Each session is followed by the
/// outcomes that it keeps.
struct OldSnapshot {
    private enum Section: UInt8 {
        case counters, boards, jobs, completed, sessions, events
        case end = 255
    }

    private var state = OldBoards()
    private var pending: [UInt8] = []
    private var isAtStart = true
    private var section = Section.counters
    /// The items that are left in the section, and the outcomes that are left of its last session.
    private var items: UInt64 = 0
    private var outcomes: UInt64 = 0
    private var session: UInt64 = 0
    private var boards: [String] = []

    mutating func take(_ piece: [UInt8]) throws(WireError) {
        let bytes = pending + piece
        let result = bytes.withUnsafeBytes { all in Result { () throws(WireError) in try readRecords(all) } }
        pending = Array(bytes.suffix(try result.get()))
    }

    consuming func finish() throws(WireError) -> OldBoards {
        guard section == .end, pending.isEmpty else { throw WireError("it is incomplete") }
        return state
    }

    /// Returns the number of bytes that are left over.
    private mutating func readRecords(_ bytes: UnsafeRawBufferPointer) throws(WireError) -> Int {
        var reader = ByteReader(bytes)
        if isAtStart {
            guard bytes.count >= 8 else { return bytes.count }
            guard try reader.raw(8) == Array("jsnp".utf8) + [1, 0, 0, 0] else { throw WireError("it has another format") }
            isAtStart = false
        }
        while case let left = reader.remaining, left >= 4 {
            let length = Int(try reader.u32())
            guard length <= reader.remaining else { return left }
            var record = ByteReader(try reader.view(length))
            try read(&record)
            try record.finish()
        }
        return reader.remaining
    }

    private mutating func read(_ record: inout ByteReader) throws(WireError) {
        if outcomes > 0 {
            // Only the request's number matters, since the sessions are dropped in the end.
            outcomes -= 1
            state.sessions.keep(
                OldCall(session: session, sequence: try record.varint(), acknowledgedBelow: 0, command: .closeSession))
            _ = try record.view(record.remaining)
        } else if items > 0 {
            items -= 1
            try readItem(&record)
        } else {
            section = try record.tag("section")
            switch section {
            case .counters:
                _ = try record.varint()
                state.now = try record.oldTime()
                state.lastPosition = try record.varint()
                state.lastFence = try record.varint()
                state.sessions.lastID = try record.varint()
            case .end: _ = try record.view(record.remaining)
            default: items = try record.varint()
            }
        }
    }

    private mutating func readItem(_ record: inout ByteReader) throws(WireError) {
        switch section {
        case .boards:
            boards.append(try record.string())
            state.consumed[boards[boards.count - 1]] = try record.varint()
        case .jobs, .completed:
            let board = Int(try record.varint32())
            let flags = try OldFlags(&record, known: 2)
            guard boards.indices.contains(board) else { throw WireError("a job is on an unknown board") }
            let content = OldContent.converted(try record.u64())
            try add(
                OldBoards.Record(job: try record.oldJob(on: boards[board]), content: content, expiryArmed: flags[1]),
                isReady: flags[0])
        case .sessions:
            session = try record.varint()
            var saved = OldSessions.Session(ttl: try record.varint32(), lastUsed: try record.signedVarint())
            saved.floor = try record.varint()
            outcomes = try record.varint()
            state.add(saved, as: session)
        case .events: state.events.append(try record.oldEvent())
        case .counters, .end: break
        }
    }

    private mutating func add(_ record: OldBoards.Record, isReady: Bool) throws(WireError) {
        let job = record.job
        guard state.jobs.updateValue(record, forKey: job.id) == nil else { throw WireError("there are two jobs \(job.id)") }
        guard job.state != .complete else { return state.remember(job.id) }
        guard job.state != .trashed else { return }
        if let key = job.key { state.keys[OldBoards.Place(board: job.board, name: key)] = job.id }
        if let end = job.leaseUntil {
            state.arm(.lease, end, job.id)
        } else if isReady {
            state.becomeReady(job.id)
        } else if let time = job.notBefore {
            state.arm(.delay, time, job.id)
        }
        if record.expiryArmed, let time = job.expiresOn { state.arm(.expiry, time, job.id) }
    }
}

extension ByteReader {
    fileprivate mutating func oldJob(on board: String) throws(WireError) -> Job {
        let flags = try OldFlags(&self, known: 11)
        let state: JobState = try tag("job state")
        let priority: JobPriority = try tag("priority")
        let id = try oldID()
        let name = try string()
        let details = try byteString()
        let createdOn = try oldTime()
        let lastModified = try oldTime()
        let position = try varint()
        let claims = try varint32()
        let failures = try varint32()
        let owner = try flags[0] ? string() : nil
        let fence = try flags[1] ? varint() : nil
        let end = try flags[2] ? oldTime() : nil
        var rare = RareFields.Values()
        if flags[3] { rare.book = try oldBook() }
        if flags[4] { rare.key = try string() }
        if flags[5] { rare.notBefore = try oldTime() }
        if flags[6] { rare.expiresOn = try oldTime() }
        if flags[7] { rare.leaseMilliseconds = try varint32() }
        if flags[8] { rare.maxFailures = try varint32() }
        if flags[9] { rare.lastFailure = try string() }
        if flags[10] { rare.result = try byteString() }
        return Job(
            id: id, board: board, name: name, details: details, priority: priority, createdOn: createdOn, position: position,
            state: state, lastModified: lastModified, owner: owner, fence: fence, leaseUntil: end, claims: claims,
            failures: failures, rare: RareFields.changing(nil) { $0 = rare })
    }

    fileprivate mutating func oldEvent() throws(WireError) -> JobEvent {
        let kinds: [JobEvent.Kind] = [.posted, .claimed, .extended, .abandoned, .failed, .leaseExpired, .consumed, .trashed]
        let flags = try OldFlags(&self, known: 3)
        let kind = Int(try u8()) - 1
        guard kinds.indices.contains(kind) else { throw WireError("unknown event \(kind + 1)") }
        return JobEvent(
            position: try varint(), kind: kinds[kind], time: try oldTime(), board: try string(), job: try oldID(),
            name: try string(),
            owner: try flags[0] ? string() : nil, fence: try flags[1] ? varint() : nil, failure: try flags[2] ? string() : nil)
    }
}
