import BoardRules
import Consensus

/// What a node has asked its peers about the archive: for blocks that fill its holes, and for readers that have met one.
struct PeerQuestions: Sendable {
    /// A hole that is being filled from a peer, one answer at a time.
    private struct Fetch: Sendable {
        let part: ArchivePart
        let peer: NodeID
        /// The positions that remain to be fetched.
        var hole: Range<UInt64>
        /// The question's number; nil while its answer is being stored.
        var number: UInt64?
        var deadline: UInt64 = 0
    }

    private struct Read: Sendable {
        let reader: ArchiveReads.Reader
        let question: ArchiveQuestion
        let deadline: UInt64
        /// The peers that had no answer. They may just have been behind, and are asked again at `retry`.
        var lacking: [NodeID] = []
        var retry: UInt64
    }

    /// A fetch covers at most this many positions, so that a node with a small budget copies little that it drops again.
    private static let fetchedPositions: UInt64 = 1 << 20
    /// How soon a peer that had no answer is asked again, in milliseconds.
    private static let retryPause: UInt64 = 50

    private let interval: UInt64
    private let maxReads: Int
    private var fetch: Fetch?
    /// The peer of the last fetch. Others go first, in case it has failed.
    private var lastSource: NodeID?
    private var reads: OpenQuestions<Read>

    /// `firstNumber`: random, so that no answer to an earlier process fits.
    init(_ settings: EngineSettings, firstNumber: UInt64) {
        interval = settings.archiveInterval
        maxReads = settings.journalHistories
        reads = OpenQuestions(after: firstNumber)
    }

    var isFetching: Bool { fetch != nil }

    /// Returns the readers whose time is up.
    mutating func tick(now: UInt64, into effects: inout [EngineEffect]) -> [ArchiveReads.Reader] {
        if let fetch, fetch.number != nil, now >= fetch.deadline { self.fetch = nil }
        var expired: [ArchiveReads.Reader] = []
        for number in reads.numbers {
            guard let read = reads[number], now >= min(read.deadline, read.retry) else { continue }
            guard now < read.deadline else {
                reads[number] = nil
                expired.append(read.reader)
                continue
            }
            for peer in read.lacking { effects.append(.archive(.question(number, read.question), to: peer)) }
            reads[number]?.lacking = []
            reads[number]?.retry = now + Self.retryPause
        }
        return expired
    }

    /// Returns the work that stores the answer, if it belongs to the fetch.
    mutating func fill(with answer: ArchiveAnswer, _ number: UInt64) -> ArchiveWork? {
        guard let current = fetch, current.number == number else { return nil }
        guard case .blocks(let blocks) = answer else {
            fetch = nil
            return nil
        }
        fetch?.number = nil
        return .fill(current.part, hole: current.hole, blocks)
    }

    /// Returns the reader that the answer is for, unless it is of no use.
    mutating func reader(of answer: ArchiveAnswer, _ number: UInt64, from peer: NodeID) -> ArchiveReads.Reader? {
        guard answer == .missing || answer == .unavailable else { return reads.take(number)?.reader }
        if reads[number]?.lacking.contains(peer) == false { reads[number]?.lacking.append(peer) }
        return nil
    }

    /// Returns false if there are no peers, or too many questions.
    mutating func ask(
        _ peers: [NodeID], _ question: ArchiveQuestion, for reader: ArchiveReads.Reader, now: UInt64,
        into effects: inout [EngineEffect]
    ) -> Bool {
        guard !peers.isEmpty, reads.count < maxReads else { return false }
        let number = reads.newNumber()
        // The read must end before the client takes this node for silent.
        reads[number] = Read(reader: reader, question: question, deadline: now + 3 * interval, retry: now + Self.retryPause)
        // All at once, so that a silent one delays nothing.
        for peer in peers { effects.append(.archive(.question(number, question), to: peer)) }
        return true
    }

    // MARK: Filling holes

    /// Results come before events, and the newest positions first.
    mutating func startFetch(_ reports: ArchiveReports, _ context: ArchiveContext, into effects: inout [EngineEffect]) {
        guard fetch == nil, let own = reports.own else { return }
        let peers = context.peers.filter { $0 != lastSource } + context.peers.filter { $0 == lastSource }
        let now = context.now.monotonic
        for part in [ArchivePart.finished, .events] {
            let holes = own[part].holes(in: context.plans[part])
            guard !holes.isEmpty else { continue }
            for peer in peers {
                guard let hole = reports.fresh(of: peer, now: now)?[part].readable.intersection(holes).ranges.last else {
                    continue
                }
                let first = hole.upperBound - min(hole.upperBound - hole.lowerBound, Self.fetchedPositions)
                lastSource = peer
                return ask(for: Fetch(part: part, peer: peer, hole: first..<hole.upperBound), now: now, into: &effects)
            }
        }
    }

    /// The blocks are stored up to this position; nil if that has failed. Returns true if the hole is filled.
    mutating func filled(to position: UInt64?, now: UInt64, into effects: inout [EngineEffect]) -> Bool {
        guard var rest = fetch.take(), let position else { return false }
        guard position < rest.hole.upperBound else { return true }
        rest.hole = position..<rest.hole.upperBound
        ask(for: rest, now: now, into: &effects)
        return false
    }

    private mutating func ask(for next: Fetch, now: UInt64, into effects: inout [EngineEffect]) {
        let number = reads.newNumber()
        var next = next
        next.number = number
        next.deadline = now + 10 * interval
        fetch = next
        effects.append(.archive(.question(number, .copy(next.part, next.hole)), to: next.peer))
    }
}
