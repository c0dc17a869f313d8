import BoardState
import Consensus
import WireFormat

/// The requests for events and finished jobs that are no longer in memory. It admits them, decides whether this node's files or
/// the peers are asked, and takes each from one read to the next until it can be answered. It returns actions for the engine.
/// See `Docs/Design/Archive.md`.
struct ArchiveRequests: Sendable {
    typealias Reader = ArchiveReads.Reader

    private static let overloaded = JobboardError(
        .overloaded, "too many requests for histories and old jobs on this node; try again shortly")

    private let maxReads: Int
    private let maxHistories: Int
    /// After this many milliseconds, a read of this node's disk is overdue.
    private let readTimeout: UInt64
    private var reads = ArchiveReads()
    /// The position of the journal's oldest event behind the last gap; nil if there is none. Histories reach further back.
    private(set) var oldestEvent: UInt64?
    private(set) var finishedReach = FinishedReach()

    init(_ settings: EngineSettings) {
        maxReads = settings.journalReads
        maxHistories = settings.journalHistories
        readTimeout = settings.archiveInterval / 2
    }

    var runningCount: Int { reads.runningCount }
    var historyCount: Int { reads.historyCount }

    func hasEvent(at position: UInt64) -> Bool { oldestEvent.map { $0 <= position } ?? false }

    mutating func reported(oldestEvent position: UInt64?) { oldestEvent = position }

    mutating func reported(_ reach: FinishedReach) { finishedReach = reach }

    // MARK: New requests

    mutating func startHistory(_ query: HistoryQuery, _ client: ClientReference, _ context: ArchiveReadContext) -> [ArchiveAction]
    {
        follow(HistoryWalk.start(query, client, context))
    }

    mutating func find(
        _ search: FinishedSearch, for purpose: FinishedRead.Purpose, _ client: ClientReference, _ context: ArchiveReadContext
    ) -> [ArchiveAction] {
        follow(FinishedRead.start(search, for: purpose, client, context))
    }

    /// For a question about the parents or dependants of a job that is in memory.
    mutating func startRelated(
        _ query: FlowQuery, of job: Job, _ client: ClientReference, _ context: ArchiveReadContext
    ) -> [ArchiveAction] {
        follow(FinishedRead.related(query, of: job, client, context))
    }

    mutating func fill(_ answer: UnfilledAnswer, _ client: ClientReference, _ context: ArchiveReadContext) -> [ArchiveAction] {
        guard reads.historyCount >= maxHistories else { return follow(FinishedRead.fill(answer, client, context)) }
        return [.overloaded(client, answer.failure(Self.overloaded))]
    }

    mutating func startListing(_ query: JobsQuery, _ client: ClientReference, _ context: ArchiveReadContext) -> [ArchiveAction] {
        follow(ArchiveScan.list(query, client, context))
    }

    /// The leader's own scans are never refused.
    mutating func startScan(_ scan: ArchiveScan, _ context: ArchiveReadContext) -> [ArchiveAction] {
        var scan = scan
        scan.lost = context.lostFinished
        guard scan.client == .own else { return follow(.begin(.scan(scan), scan.client)) }
        return follow(scan.question(context) == nil ? scan.end(context) : .resume(.scan(scan)))
    }

    /// The newest events may be only in memory. The snapshot and the log of the backup have them.
    mutating func startBackup(
        of part: ArchivePart, in positions: Range<UInt64>, _ client: ClientReference, _ context: ArchiveReadContext
    ) -> [ArchiveAction] {
        // This node's own files may be only a part of the archive.
        guard !context.awaitsPlan else { return [.reply(.failed(ArchiveReadContext.noPlanYet), to: client)] }
        let end = part == .events ? context.state.recentEvents.firstRecent : context.state.recentEvents.nextPosition
        return follow(.begin(.backup(client, part, positions.clamped(to: 0..<end)), client))
    }

    mutating func addWatch(_ ticket: UInt64, of watches: Watches) {
        reads.add(.watch(ticket))
        reads.forgetEnded(watches)
    }

    /// Half of the queue is left to this node's own clients.
    mutating func add(_ question: ArchiveQuestion, number: UInt64, from peer: NodeID) -> [ArchiveAction] {
        guard 2 * reads.historyCount < maxHistories else { return [.answerPeer(peer, number, .unavailable)] }
        return follow(.resume(.peer(peer, number, question)))
    }

    private mutating func follow(_ step: ArchiveStep?) -> [ArchiveAction] {
        switch step {
        case .begin(_, let client) where reads.historyCount >= maxHistories: return [.overloaded(client, Self.overloaded)]
        case .begin(let reader, _), .resume(let reader):
            reads.add(reader)
            return []
        case .end(let action): return [action]
        case .examined(let records, let next): return [.examined(records)] + follow(next)
        case nil: return []
        }
    }

    // MARK: Reads

    /// A request waits, and fewer reads run than may.
    var canStartRead: Bool { reads.hasReader(limit: maxReads) }

    /// Serves the request whose turn it is. Its actions may change what the next one finds, so each needs a new context.
    mutating func startRead(_ context: ArchiveReadContext) -> [ArchiveAction] {
        guard let reader = reads.nextReader(limit: maxReads) else { return [] }
        guard let question = Self.question(of: reader, context) else { return follow(Self.end(reader, context)) }
        guard context.state.recentEvents.hasJournal else { return take(ownAnswer: .missing, to: question, for: reader, context) }
        return [.read(reads.begin(reader, question, now: context.now), question)]
    }

    /// This node's files have answered.
    mutating func take(_ answer: ArchiveAnswer, toRead number: UInt64, _ context: ArchiveReadContext) -> [ArchiveAction] {
        guard let (reader, question) = reads.end(number) else { return [] }
        return take(ownAnswer: answer, to: question, for: reader, context)
    }

    private mutating func take(
        ownAnswer answer: ArchiveAnswer, to question: ArchiveQuestion, for reader: Reader, _ context: ArchiveReadContext
    ) -> [ArchiveAction] {
        if answer == .missing, !reader.isPeer, context.isKept(question) { return [.askPeers(question, for: reader)] }
        return take(answer, for: reader, context)
    }

    /// The answer is this node's or a peer's.
    mutating func take(_ answer: ArchiveAnswer, for reader: Reader, _ context: ArchiveReadContext) -> [ArchiveAction] {
        switch reader {
        case .watch(let ticket): return [.continueWatch(ticket: ticket, answer)]
        case .history(let walk): return follow(walk.take(answer, context))
        case .search(let walk, let position): return follow(walk.take(answer, toSearchBefore: position, context))
        case .finished(let read): return follow(read.take(answer, context))
        case .scan(let scan): return follow(scan.take(answer, context))
        case .backup(let client, let part, _):
            guard case .blocks(let bytes) = answer else { return [.reply(.failed(context.unreadable(part)), to: client)] }
            return [.reply(.backup(bytes), to: client)]
        case .peer(let peer, let number, _): return [.answerPeer(peer, number, answer)]
        case .overdue(let number):
            guard answer != .unavailable else {
                reads.peersFailed(number)
                return []
            }
            guard let waiting = reads.endOverdue(number) else { return [] }
            return take(answer, for: waiting, context)
        }
    }

    /// Nil if the reader no longer needs the archive: it has searched all that is kept, or its client is gone or does not read.
    private static func question(of reader: Reader, _ context: ArchiveReadContext) -> ArchiveQuestion? {
        guard isAwaited(reader, context) else { return nil }
        switch reader {
        case .watch(let ticket):
            let end = context.state.recentEvents.oldestInMemory
            guard let slice = context.watches.awaitingJournal(ticket), context.connections.canReceive(slice.client.connection),
                slice.from < end
            else { return nil }
            return .forward(from: slice.from, end: end, board: slice.board, slice.filter)
        case .history(let walk): return walk.next.map { .back(from: $0, limit: walk.left) }
        case .search(let walk, let position):
            return context.nextRange(of: .events, in: 1..<max(1, position)).map { .last(of: walk.job, board: walk.board, $0) }
        case .finished(let read): return read.question(context)
        case .scan(let scan): return scan.question(context)
        case .backup(_, let part, let positions):
            return context.archived(part, in: positions).ranges.first.map { .copy(part, $0) }
        case .peer(_, _, let question): return question
        case .overdue: preconditionFailure("a stand-in is never queued")
        }
    }

    /// What follows for a reader that has no question.
    private static func end(_ reader: Reader, _ context: ArchiveReadContext) -> ArchiveStep? {
        guard isAwaited(reader, context) else { return nil }
        switch reader {
        case .watch(let ticket): return .end(.requeueWatch(ticket: ticket))
        case .search(let walk, _): return walk.notFound(context)
        case .finished(let read): return read.endSearch(context)
        case .scan(let scan): return scan.end(context)
        case .backup(let client, _, _): return .reply(.backup([]), to: client)
        case .history, .peer, .overdue: return nil
        }
    }

    private static func isAwaited(_ reader: Reader, _ context: ArchiveReadContext) -> Bool {
        switch reader {
        case .watch(let ticket): context.watches.awaitingJournal(ticket).map { context.isConnected($0.client) } ?? false
        case .history(let walk), .search(let walk, _): context.isConnected(walk.client)
        case .finished(let read): read.client == .own || context.isConnected(read.client)
        case .scan(let scan): scan.client == .own || context.isConnected(scan.client)
        case .backup(let client, _, _): context.isConnected(client)
        case .peer, .overdue: true
        }
    }

    // MARK: A disk that is late

    /// While this node's disk is late with a read, the peers are asked too, and the first answer counts.
    func isOverdue(now: UInt64) -> Bool { reads.hasRead(startedBefore: now - min(now, readTimeout)) }

    /// Asks the peers for the reads that the disk has. `divertRead` follows for the others.
    mutating func hedgeRunningReads(_ context: ArchiveReadContext) -> [ArchiveAction] {
        var actions: [ArchiveAction] = []
        for (number, question) in reads.takeUnasked() { actions += askPeers(question, forOverdue: number, context) }
        return actions
    }

    /// Asks only the peers for the next request that waits. Nil if there is none, or if they can take no more.
    mutating func divertRead(_ context: ArchiveReadContext) -> [ArchiveAction]? {
        guard let reader = reads.nextToDivert(limit: maxReads) else { return nil }
        guard let question = Self.question(of: reader, context) else { return follow(Self.end(reader, context)) }
        return askPeers(question, forOverdue: reads.divert(reader), context)
    }

    private mutating func askPeers(
        _ question: ArchiveQuestion, forOverdue number: UInt64, _ context: ArchiveReadContext
    ) -> [ArchiveAction] {
        guard context.isKept(question) else { return take(.unavailable, for: .overdue(number), context) }
        return [.askPeers(question, for: .overdue(number))]
    }
}
