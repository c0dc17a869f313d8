import Consensus
import DequeModule
import BoardState
import WireFormat

/// All reads from their arrival to their answer. A read waits for the next read round, then for the round's end, then for the
/// state to catch up, and at last for a turn with bytes left and for its client to read. The number and bytes of all reads are
/// limited, and the listings of each connection.
struct PendingReads: Sendable {
    struct Limits {
        var count: Int
        var bytes: Int
        var largePerConnection: Int
    }

    private var unstarted: [Read] = []
    private var rounds: [UInt64: [Read]] = [:]
    private var nextRound: UInt64 = 1
    /// Confirmed reads that wait until the state has applied an index.
    private var awaitingApply: Deque<(index: LogIndex, reads: [Read])> = []
    /// Reads whose answers can be made.
    private(set) var answers = ConnectionRing<Read>()
    /// Confirmed reads that wait until batches that may hold earlier copies are applied.
    private var repeated: [Read] = []

    /// The ticket of each read that must still be answered. Only looked up, never walked.
    private var open = SplitDictionary<ClientReference, UInt64>()
    /// Listings, by connection. Only looked up, never walked.
    private var large: [UInt64: Int] = [:]
    private var nextTicket: UInt64 = 1
    var digests = DigestRequests()
    private(set) var count = 0
    private(set) var byteCount = 0

    var hasUnstarted: Bool { !unstarted.isEmpty }

    /// Adds a read, or returns the budget that it would exceed. A read with the number of an open one is dropped: each number
    /// is answered once.
    mutating func add(_ read: Read, fresh: Bool, _ limits: Limits) -> Budget? {
        var read = read
        read.bytes = read.kind.bytes
        guard count < limits.count else { return .pendingReads }
        guard byteCount + read.bytes <= limits.bytes else { return .pendingReadBytes }
        guard !read.kind.isLarge || large[read.client.connection, default: 0] < limits.largePerConnection else {
            return .listingsPerConnection
        }
        guard open[read.client] == nil else { return nil }
        read.ticket = nextTicket
        nextTicket += 1
        open[read.client] = read.ticket
        count += 1
        byteCount += read.bytes
        if read.kind.isLarge { large[read.client.connection, default: 0] += 1 }
        if fresh { unstarted.append(read) } else { answers.append(read, of: read.client.connection) }
        return nil
    }

    /// The read stays in its stage, and is not answered at the end.
    mutating func cancel(_ client: ClientReference) { open[client] = nil }

    mutating func close(_ connection: UInt64) {
        for read in answers.close(connection) { _ = finish(read) }
    }

    /// Removes and returns the reads of the blocked client that has most of them. The caller must call `finish` for each.
    mutating func shed() -> [Read] { answers.closeLargestBlocked() }

    /// Starts a read round for all reads that have arrived since the last one.
    mutating func startRound() -> UInt64? {
        guard !unstarted.isEmpty else { return nil }
        let number = nextRound
        nextRound += 1
        rounds[number] = unstarted
        unstarted = []
        return number
    }

    mutating func endRound(_ number: UInt64) -> [Read]? { rounds.removeValue(forKey: number) }

    mutating func waitForState(at index: LogIndex, _ reads: [Read]) { awaitingApply.append((index, reads)) }

    var hasAwaitingApply: Bool { !awaitingApply.isEmpty }

    mutating func caughtUp(with index: LogIndex) -> [Read] {
        guard awaitingApply.contains(where: { $0.index <= index }) else { return [] }
        let ready = awaitingApply.filter { $0.index <= index }.flatMap(\.reads)
        awaitingApply.removeAll { $0.index <= index }
        return ready
    }

    mutating func waitForBatch(_ read: Read) { repeated.append(read) }

    /// Removes and returns the reads that wait for no batch after this one.
    mutating func repeatedReady(after batch: UInt64) -> [Read] {
        guard !repeated.isEmpty else { return [] }
        let ready = repeated.filter { $0.batch <= batch }
        repeated.removeAll { $0.batch <= batch }
        return ready
    }

    /// Removes and returns all reads that wait for batches, since these will not be applied here. The caller must call `finish`
    /// for each.
    mutating func endRepeated() -> [Read] {
        defer { repeated = [] }
        return repeated
    }

    /// The answer must wait; the read still counts.
    mutating func answerLater(_ read: Read) { answers.append(read, of: read.client.connection) }

    mutating func nextAnswer(isBlocked: (UInt64) -> Bool) -> Read? { answers.next(isBlocked: isBlocked) }

    mutating func unblocked(_ connection: UInt64) { answers.unblocked(connection) }

    /// Removes a read from the counts; true if it must be answered.
    mutating func finish(_ read: Read) -> Bool {
        count -= 1
        byteCount -= read.bytes
        if read.kind.isLarge {
            large[read.client.connection]! -= 1
            if large[read.client.connection] == 0 { large[read.client.connection] = nil }
        }
        guard open[read.client] == read.ticket else { return false }
        open[read.client] = nil
        return true
    }

    func isOpen(_ read: Read) -> Bool { open[read.client] == read.ticket }

    func checkInvariants(applied: LogIndex) {
        let pending = unstarted + rounds.values.joined() + awaitingApply.flatMap(\.reads) + answers.all + repeated
        invariant(pending.count == count, "\(pending.count) reads are held, not \(count)")
        invariant(pending.reduce(0) { $0 + $1.bytes } == byteCount, "reads take not \(byteCount) bytes")
        invariant(pending.count { $0.kind.isLarge } == large.values.reduce(0, +), "the count of listings differs from a recount")
        invariant(open.count <= count, "more reads are wanted than held")
        for group in awaitingApply { invariant(group.index > applied, "a read waits for entry \(group.index), which is there") }
    }
}

/// A request that is answered only after this node has confirmed that its state is recent enough.
struct Read: Sendable {
    enum Kind: Sendable {
        case query(Query)
        /// The answer is known. Only the leadership of this node must be confirmed.
        case settled(Outcome)
        /// The same for a repeated request, once no earlier copy can be in flight.
        indirect case repeated(SettledRepeat)
        /// A copy of a request that was carried out. The answer is made when it can be sent.
        indirect case again(RepeatedRequest)
        /// A session that owns claims says that it lives. `term`: the one that this node led when it heard that.
        case heartbeat(SessionKey, term: Term)
        case park(ParkedWaits.Kind, deadline: UInt64)
        case watch(board: String?, WatchStart, JobFilter)
    }

    var client: ClientReference
    var kind: Kind
    /// Never reused, while clients can reuse a request's number.
    var ticket: UInt64 = 0
    /// The approximate size in memory.
    var bytes = 0
}

extension Read {
    /// The last batch that the read waits for.
    fileprivate var batch: UInt64 {
        if case .repeated(let settled) = kind { settled.after } else { 0 }
    }
}

extension Read.Kind {
    /// Its answer can have the maximum size, and making it examines many jobs.
    var isLarge: Bool {
        switch self {
        case .query(.jobs), .query(.boards), .query(.sessions), .query(.entities), .query(.history), .query(.bulkOperations),
            .query(.bulkPreview), .query(.flow):
            true
        default: false
        }
    }

    /// The approximate size in memory. An outcome that was made again from the session table holds jobs of its own: repeating a
    /// claim of 1,024 jobs takes a request of 30 bytes and hundreds of kilobytes for the answer.
    var bytes: Int {
        switch self {
        case .query(.jobs(let query)): 256 + query.board.utf8.count + query.filter.byteCount
        case .query(.explainClaim(let want)): 256 + want.board.utf8.count + want.who.utf8.count + (want.name?.utf8.count ?? 0)
        case .query(.count(let board, _)), .query(.boards(let board, _)), .query(.board(let board)), .query(.job(let board?, _)),
            .query(.owner(let board, _)), .query(.entities(let board?, _, _)), .query(.explain(let board, _)):
            256 + board.utf8.count
        case .query(.history(let query)): 256 + query.board.utf8.count
        case .query(.bulkPreview(let want, _)): 256 + want.textBytes
        case .query, .heartbeat: 256
        case .settled(let outcome): max(256, outcome.answerBytes)
        case .repeated(let settled): max(1024, settled.outcome.answerBytes) + 256 * settled.request.operations.count
        case .again(let request): 1024 + 256 * request.operations.count
        case .park(let kind, _): ParkedWaits.bytes(of: kind)
        case .watch(let board, _, let filter): Watches.bytes(of: board, filter)
        }
    }
}
