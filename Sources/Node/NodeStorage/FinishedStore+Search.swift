import BoardState
import EventLog
import NodeEngine
import Primitives

/// Finds finished jobs. The index of a file has an entry for each job's id, and for each run of parts in each block.
extension FinishedStore {
    /// An answer ends at this size.
    private static let answerBytes = 1 << 20
    /// The most indexes that one question makes again. The client repeats it if there are more.
    private static let mostRebuilds = 2

    func addToIndex(_ jobs: inout [FinishedJob], through block: JournalBlock) {
        guard let file = files.file(before: files.next) else { return }
        if latest?.first != file.first {
            // The file before it is complete. If its index is not, or can't be written, it is made when it is needed.
            if let latest, latest.next == files.file(before: file.first)?.end { try? files.write(latest) }
            latest = JournalIndex(first: file.first)
            // The disk takes files again.
            unindexed = []
        }
        if latest?.next == block.first { latest?.add(&jobs, end: block.end) }
    }

    func answer(_ query: FinishedQuery) -> JournalAnswer {
        var (found, bytes, rebuilds) = ([FinishedJob](), 0, Self.mostRebuilds)
        do throws(EventLogError) {
            for wanted in query.jobs where bytes < Self.answerBytes {
                try search(wanted.id.journalHash, after: wanted.position, &rebuilds) { jobs in
                    let match = jobs.last {
                        $0.job.id == wanted.id && $0.job.board == query.board ?? $0.job.board
                            && (wanted.position == 0 || $0.job.position == wanted.position)
                    }
                    guard let match else { return false }
                    found.append(query.isOutline ? match.outline : match)
                    bytes += query.isOutline ? 0 : match.job.answerBytes
                    return true
                }
            }
            if let first = query.firstPart { found += try parts(from: first, through: query.lastPart, &rebuilds) }
        } catch {
            return .unavailable
        }
        return .finished(found, reach)
    }

    private func parts(from first: BatchPart, through last: UInt64, _ rebuilds: inout Int) throws(EventLogError) -> [FinishedJob]
    {
        var (found, last): ([(number: UInt64, job: FinishedJob)], UInt64) = ([], last)
        try search(first.runHash, after: first.series >> 1, &rebuilds) { jobs in
            for job in jobs {
                guard let part = job.job.extras?.values.part, part.series == first.series else { continue }
                if part.number >= first.number, part.number <= last { found.append((part.number, job)) }
            }
            found.sort { $0.number < $1.number }
            var bytes = found.reduce(0) { $0 + $1.job.job.answerBytes }
            while bytes > Self.answerBytes, found.count > 1, let dropped = found.popLast() {
                (bytes, last) = (bytes - dropped.job.job.answerBytes, dropped.number - 1)
            }
            return UInt64(found.count) > last - first.number
        }
        return found.map(\.job)
    }

    /// Shows `isDone` the jobs of each block that has an entry with this hash, the newest first, back to a position.
    private func search(
        _ hash: UInt32, after oldest: UInt64, _ rebuilds: inout Int, isDone: ([FinishedJob]) -> Bool
    ) throws(EventLogError) {
        if isDone(pending) { return }
        var position = files.next
        while position > oldest, let file = files.file(before: position) {
            guard let found = try entry(hash, in: file, before: position, &rebuilds) else {
                position = file.first
                continue
            }
            let block = try block(at: found)
            if let block, isDone(block.jobs) { return }
            position = block?.positions.lowerBound ?? found
        }
    }

    private func entry(
        _ hash: UInt32, in file: EventJournal.File, before position: UInt64, _ rebuilds: inout Int
    ) throws(EventLogError) -> UInt64? {
        if file.isLast {
            latest = try completed(latest.take(), of: file)
            return latest?.last(hash, before: position)
        }
        switch try files.ending(of: hash, in: file.first, before: position) {
        case .at(let found): return found
        case .absent: return nil
        case .unknown:
            guard !unindexed.contains(file.first) else { return nil }
            guard rebuilds > 0 else { throw EventLogError(.transient, "indexes are being made again") }
            rebuilds -= 1
            let index = try completed(nil, of: file)
            do throws(EventLogError) {
                try files.write(index)
            } catch {
                if error.code == .transient { throw error }
                failed(error)
                unindexed.insert(file.first)
            }
            return index.last(hash, before: position)
        }
    }

    /// Reads the blocks of a file that its index lacks.
    private func completed(_ begun: consuming JournalIndex?, of file: EventJournal.File) throws(EventLogError) -> JournalIndex {
        var index = begun ?? JournalIndex(first: file.first)
        if index.first != file.first { index = JournalIndex(first: file.first) }
        while index.next < file.end {
            if var block = try block(at: index.next) {
                index.add(&block.jobs, end: block.positions.upperBound)
            } else {
                index.skip(to: files.positionAfterBlock(with: index.next))
            }
        }
        return index
    }
}

extension JournalIndex {
    fileprivate mutating func add(_ jobs: inout [FinishedJob], end: UInt64) {
        var runs: Set<UInt32> = []
        jobs.lendEach { finished in
            insert(finished.job.id.journalHash, at: finished.consumed)
            guard let run = finished.job.extras?.values.part?.runHash, runs.insert(run).inserted else { return }
            insert(run, at: finished.consumed)
        }
        skip(to: end)
    }
}

extension BatchPart {
    fileprivate var runHash: UInt32 { JobID(high: series, low: number / FinishedQuery.partsPerRun).journalHash }
}
