import BoardState
import WireFormat

// A search passes over the lost positions of the archive. Their events are stored apart, and may still tell whether a job that
// was found behind them has been run again or purged. Where they can't, the job is marked.
extension FinishedRead {
    /// Settles what it can of an ended search without reading the journal, and leaves the rest in `doubts`.
    mutating func raiseDoubts(_ context: ArchiveReadContext) {
        guard !lost.isEmpty, purpose.needsCurrentJobs else { return }
        let recentEvents = context.state.recentEvents
        let plan = context.plans.events
        let lost = self.lost.subtracting(plan?.skipped ?? RangeSet())
        let recent = lost.intersection(RangeSet(recentEvents.firstRecent..<recentEvents.nextPosition)).ranges.flatMap {
            positions in
            positions.map { recentEvents[$0] }.filter { $0.kind == .consumed || $0.kind == .purged }
        }
        let kept = plan?.kept(before: recentEvents.firstRecent) ?? RangeSet()
        for (offset, record) in found.enumerated() {
            guard let record, record.fate == .complete, case .job = wanted.keys[offset],
                context.state.machine.match(of: record.job, at: context.time) != .inMemory
            else { continue }
            let id = record.job.id
            let board = record.job.board
            let later = recent.filter { $0.job == id && $0.board == board && $0.position > record.consumed }
            if later.reversed().contains(where: { withhold(offset, because: $0) }) { continue }
            let older = lost.intersection(RangeSet(min(record.consumed, recentEvents.firstRecent)..<recentEvents.firstRecent))
            if !older.isSubset(of: kept) { markOutdated(offset) }
            // One question for each run of events, however many losses it has.
            for run in kept.ranges {
                let ranges = older.intersection(RangeSet(run)).ranges
                guard let first = ranges.first, let last = ranges.last else { continue }
                let positions = max(first.lowerBound, record.consumed + 1)..<last.upperBound
                doubts.append(Doubt(offset: offset, job: id, board: board, positions: positions))
            }
        }
        doubts.removeAll { $0.positions.isEmpty }
    }

    /// Takes the answer to the last of the doubts.
    mutating func settleDoubt(with answer: ArchiveAnswer) {
        guard var doubt = doubts.popLast() else { return }
        var end = doubt.positions.upperBound
        switch answer {
        case .events(let events, _):
            guard let event = events.last else { break }
            if withhold(doubt.offset, because: event) { return }
            end = event.position
        case .unfinished(let before): end = before
        case .missing, .unavailable, .finished, .scanned, .blocks: break
        }
        guard end < doubt.positions.upperBound else {
            // Each further question might wait as long for a peer.
            for open in doubts + [doubt] { markOutdated(open.offset) }
            return doubts.removeAll()
        }
        guard end > doubt.positions.lowerBound else { return }
        doubt.positions = doubt.positions.lowerBound..<end
        doubts.append(doubt)
    }
}

extension FinishedRead.Purpose {
    /// A purge must reach an outdated record too, or its data would stay in the files. A list only marks its jobs,
    /// and memory vouches for those of an answer.
    fileprivate var needsCurrentJobs: Bool {
        switch self {
        case .job, .owner, .subject, .parents, .chosen: true
        case .write(let write, _): if case .purge = write.call.command { false } else { true }
        case .scanned, .fill: false
        }
    }
}
