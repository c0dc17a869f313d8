import BoardRules
import Consensus
import OrderedCollections

// A question that starts in a hole of this node's archive goes to its peers.
extension Engine {
    /// How soon a peer that had no answer is asked again, in milliseconds.
    private static let retryPause: UInt64 = 50

    /// Where a search of these positions goes on; nil if nothing is left. It leaves out what the cluster no longer has.
    func nextRange(of part: ArchivePart, in positions: Range<UInt64>) -> SearchRange? {
        guard let plan = archivePlan(part) else { return positions.isEmpty ? nil : SearchRange(positions, skipsHoles: true) }
        let run = plan.kept(before: positions.upperBound).ranges.last?.clamped(to: positions)
        return run.flatMap { $0.isEmpty ? nil : SearchRange($0) }
    }

    /// Those of the positions that the cluster has; until there is a plan, those that this node has.
    func archived(_ part: ArchivePart, in positions: Range<UInt64>) -> RangeSet<UInt64> {
        let all = archivePlan(part)?.kept(before: positions.upperBound) ?? routes.archive.reports[replica.id]?.report[part].held
        return all?.intersection(RangeSet(positions)) ?? RangeSet()
    }

    /// Begins at a random number, so that no answer to an earlier process fits.
    mutating func nextQuestionNumber() -> UInt64 {
        routes.archive.questions += 1
        return routes.gate.mark &+ routes.archive.questions
    }

    /// Returns false if no peer is meant to have the answer either.
    mutating func asksPeers(_ question: JournalQuestion, for reader: JournalReads.Reader) -> Bool {
        if case .peer = reader { return false }
        guard archivePlan(question.start.part)?.keeps(question.start.position) == true else { return false }
        guard !replica.peers.isEmpty, routes.archive.reads.count < settings.journalHistories else {
            take(.unavailable, for: reader)
            return true
        }
        let (number, now) = (nextQuestionNumber(), turn.now.monotonic)
        // It must end before the client takes this node for silent.
        routes.archive.reads[number] = ArchiveUpkeep.Read(
            reader: reader, question: question, deadline: now + 3 * settings.archiveInterval, retry: now + Self.retryPause)
        // All at once, so that a silent one delays nothing.
        for peer in replica.peers { send(.question(number, question), to: peer) }
        return true
    }

    mutating func tendPeerReads() {
        let now = turn.now.monotonic
        for (number, read) in routes.archive.reads where now >= min(read.deadline, read.retry) {
            guard now < read.deadline else {
                routes.archive.reads[number] = nil
                take(.unavailable, for: read.reader)
                continue
            }
            for peer in read.lacking { send(.question(number, read.question), to: peer) }
            routes.archive.reads[number]?.lacking = []
            routes.archive.reads[number]?.retry = now + Self.retryPause
        }
    }

    mutating func take(_ answer: JournalAnswer, _ number: UInt64, from peer: NodeID) {
        guard answer != .missing, answer != .unavailable else {
            if routes.archive.reads[number]?.lacking.contains(peer) == false {
                routes.archive.reads[number]?.lacking.append(peer)
            }
            return
        }
        if let read = routes.archive.reads.removeValue(forKey: number) { take(answer, for: read.reader) }
    }

    /// Half of the queue is left to this node's own clients.
    mutating func take(_ question: JournalQuestion, _ number: UInt64, from peer: NodeID) {
        guard 2 * parked.journal.historyCount < settings.journalHistories else {
            return send(.answer(number, .unavailable), to: peer)
        }
        parked.journal.add(.peer(peer, number, question))
    }
}
