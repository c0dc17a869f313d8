import BoardState
import Consensus
import DequeModule
import PeerProtocol

/// Runs a node's searches for details, within its budget. It takes what the files and the peers answer, and returns effects.
struct DetailsSearches: Sendable {
    /// What the searches need to know of their node at one moment.
    struct Context: Sendable {
        var now: UInt64
        var id: NodeID
        var configuration: Configuration
        /// The peers, in the order in which to ask them.
        var peers: [NodeID]
        /// The peers that are known to be running.
        var running: [NodeID]
        /// The leader, if it is another node and has all details that are available.
        var wholeLeader: NodeID?
    }

    /// The most answers that are searched for at a time.
    private static let maxAnswers = 1024

    /// The most bytes of answers that are searched for at a time.
    private let limit: Int
    /// In milliseconds:
    ///  - `slow`: after this wait for the files, the peers are asked too.
    ///  - `silent`: after this wait for a peer, the next one is asked.
    ///  - `failing`: after this time, a search for a client's read fails.
    ///  - `pause`: between two attempts. It is long enough for the peers to report their archives.
    private let times: (slow: UInt64, silent: UInt64, failing: UInt64, pause: UInt64)
    private var running: OpenQuestions<DetailsSearch>
    private var runningAnswers = (count: 0, bytes: 0)
    private var queued: Deque<DetailsSearch> = []
    private var ended: Deque<DetailsSearch> = []
    /// The size of all answers whose searches are queued or running.
    private(set) var answerBytes = 0
    /// The sizes of the reads that the files haven't answered, in order. A search may have ended without its read.
    private var reads: Deque<Int> = []
    private var readingBytes = 0
    /// Since when the files have been working on the first of `reads`.
    private var readingSince: UInt64 = 0

    /// `nonce`: a random number that tells the answers to this process from those to an earlier one.
    init(_ settings: EngineSettings, nonce: UInt64) {
        let timeout = settings.replica.electionTimeout
        limit = settings.details.unreadBytes / 2
        times = (timeout / 2, 4 * timeout, 10 * timeout, 3 * settings.archiveInterval)
        running = OpenQuestions(after: nonce >> 16)
    }

    var isIdle: Bool { running.isEmpty && queued.isEmpty && ended.isEmpty }

    /// The lowest position at which an unfinished search began. Details that were in use then must not be deleted yet.
    var firstPosition: UInt64? { (running.numbers.compactMap { running[$0] } + queued.prefix(1)).map(\.began.position).min() }

    /// How long the files have left a read unanswered, in milliseconds.
    func readDelay(now: UInt64) -> UInt64 { reads.isEmpty ? 0 : now - readingSince }

    mutating func add(_ search: DetailsSearch, _ context: Context, into effects: inout [EngineEffect]) {
        guard case .answer = search.purpose else { return start(search, context, into: &effects) }
        answerBytes += search.bytes
        queued.append(search)
    }

    /// Starts as many queued searches as the budget allows, and returns the next search that has ended.
    mutating func next(_ context: Context, into effects: inout [EngineEffect]) -> DetailsSearch? {
        while runningAnswers.count < Self.maxAnswers, runningAnswers.bytes < limit, let search = queued.popFirst() {
            runningAnswers = (runningAnswers.count + 1, runningAnswers.bytes + search.bytes)
            start(search, context, into: &effects)
        }
        return ended.popFirst()
    }

    /// Ends the searches that have timed out or are no longer wanted, and advances the others.
    mutating func tick(_ context: Context, isWanted: (DetailsSearch) -> Bool, into effects: inout [EngineEffect]) {
        func goesOn(_ search: DetailsSearch, _ failing: UInt64) -> Bool {
            isWanted(search) && !(search.isForRead && context.now >= search.began.time + failing)
        }
        while let search = queued.first, !goesOn(search, times.failing) {
            answerBytes -= search.bytes
            ended.append(queued.removeFirst())
        }
        for number in running.numbers {
            guard var search = running.take(number) else { continue }
            guard goesOn(search, times.failing) else {
                search.isLost = false
                end(search)
                continue
            }
            if let asked = search.attempt?.asked, context.now >= asked.at + times.silent {
                search.attempt?.asked = nil
                if context.running.contains(asked.peer) { search.attempt?.isInDoubt = true }
            }
            advance(search, number, context, into: &effects)
        }
    }

    /// Takes the result of a read of the files. `found` is nil if they can't be read now.
    mutating func take(_ found: [LargeDetails]?, ofRead number: UInt64, _ context: Context, into effects: inout [EngineEffect]) {
        readingBytes -= reads.popFirst() ?? 0
        readingSince = context.now
        guard var search = running.take(number) else { return }
        search.take(found ?? [])
        search.attempt?.readingSince = nil
        if found == nil { search.attempt?.isInDoubt = true }
        advance(search, number, context, into: &effects)
    }

    /// Takes a peer's answer. `position`: the last position that the peer had applied.
    mutating func take(
        _ found: [LargeDetails], _ number: UInt64, from peer: NodeID, position: UInt64, _ context: Context,
        into effects: inout [EngineEffect]
    ) {
        guard var search = running.take(number) else { return }
        search.take(found)
        if search.attempt?.asked?.peer == peer {
            search.attempt?.asked = nil
            if search.open.allSatisfy({ $0.key <= position }) { search.attempt?.deniers.append(peer) }
        }
        advance(search, number, context, into: &effects)
    }

    private mutating func start(_ search: DetailsSearch, _ context: Context, into effects: inout [EngineEffect]) {
        advance(search, running.newNumber(), context, into: &effects)
    }

    /// Takes the search as far as it can go now. Precondition: it is not in `running`.
    ///
    ///            ┌─────────────┐  details still open,  ┌────────────┐ ◄─┐ details still open,
    ///      ────► │ read files  │ ────────────────────► │ ask a peer │   │ or the peer is silent
    ///            └─────────────┘  or files are slow    └────────────┘ ──┘
    ///                   ▲                                    │ no peer left, and the files have answered
    ///            ┌─────────────┐       try again       ┌─────▼──────┐
    ///            │    pause    │ ◄──────────────────── │   judge    │ ────► end
    ///            └─────────────┘                       └────────────┘
    ///
    /// A search ends in any state once all its details are found. A repair skips the files, and a peer's question skips the
    /// peers. The details are judged lost if a quorum lacks them and no running node has failed to answer. Only two kinds of
    /// search try again: one for a write, until the details are lost, and one for the archive, until they are lost twice in a
    /// row.
    private mutating func advance(
        _ search: consuming DetailsSearch, _ number: UInt64, _ context: Context, into effects: inout [EngineEffect]
    ) {
        guard !search.open.isEmpty else { return end(search) }
        if search.attempt == nil, context.now >= search.nextAttempt {
            search.attempt = attempt(search, number, context, into: &effects)
        }
        guard var attempt = search.attempt, attempt.asked == nil else {
            running[number] = search
            return
        }
        let isSlow = attempt.readingSince.map { context.now >= min($0, readingSince) + times.slow }
        if isSlow != false, let peer = attempt.unasked.popFirst() {
            attempt.asked = (peer, context.now)
            search.attempt = attempt
            effects.append(.details(.question(number, search.open), to: peer))
        } else if attempt.readingSince == nil {
            var isDenied = context.configuration.isQuorum { $0 == context.id || attempt.deniers.contains($0) }
            // For a repair the leader's word is enough, since a quorum of the members that this node knows of may be gone for
            // good.
            if case .repair = search.purpose, context.wholeLeader.map(attempt.deniers.contains) == true { isDenied = true }
            let isLost = isDenied && !attempt.isInDoubt
            let wasLost = exchange(&search.isLost, with: isLost)
            switch search.purpose {
            case .question:
                search.isLost = !attempt.isInDoubt
                return end(search)
            case .repair, .backup: return end(search)
            case .answer: if isLost || search.isForRead { return end(search) }
            // A peer may have archived the job without ever writing its details, and its next report will say so.
            case .pages: if isLost, wasLost || context.peers.isEmpty { return end(search) }
            }
            search.attempt = nil
            search.nextAttempt = context.now + times.pause
        }
        running[number] = search
    }

    /// Begins an attempt, and orders its read of the files.
    private mutating func attempt(
        _ search: DetailsSearch, _ number: UInt64, _ context: Context, into effects: inout [EngineEffect]
    ) -> DetailsSearch.Attempt {
        var attempt = DetailsSearch.Attempt(unasked: context.peers[...])
        if case .question = search.purpose { attempt.unasked = [] }
        if case .repair = search.purpose { return attempt }
        // Skip the files if many reads wait. They would pile up on a disk that hangs, since the peers' answers end their
        // searches.
        guard readingBytes <= 4 * limit else {
            attempt.isInDoubt = true
            return attempt
        }
        if reads.isEmpty { readingSince = context.now }
        reads.append(search.bytes)
        readingBytes += search.bytes
        attempt.readingSince = context.now
        let isForArchive = if case .pages = search.purpose { true } else { false }
        effects.append(.details(.read(number, search.open, asStored: isForArchive)))
        return attempt
    }

    private mutating func end(_ search: DetailsSearch) {
        if case .answer = search.purpose {
            runningAnswers = (runningAnswers.count - 1, runningAnswers.bytes - search.bytes)
            answerBytes -= search.bytes
        }
        ended.append(search)
    }
}

extension EngineEffect {
    static func details(_ message: DetailsMessage, to peer: NodeID) -> EngineEffect {
        .transfer(to: peer, .details(message.bytes))
    }
}
