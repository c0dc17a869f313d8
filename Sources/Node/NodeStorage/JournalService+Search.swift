import BoardRules
import EventLog
import NodeEngine

/// Finds the last events of jobs that their boards have forgotten. Each complete file of the journal has an index for that; the
/// index of the last file is in memory.
extension JournalService {
    /// Blocks and indexes that one question reads, at most.
    private static let searchSteps = 64

    /// Adds a page that was just written to the index of its file.
    func addToIndex(_ page: EventPage) {
        guard let file = journal.file(before: journal.next) else { return }
        if latest?.first != file.first {
            // The file before it is complete. If its index is not, or can't be written, it is made when it is needed.
            if let latest, latest.next == file.first { try? journal.write(latest) }
            latest = JournalIndex(first: file.first)
        }
        latest?.add(page)
    }

    func last(of job: JobID, on board: String, before position: UInt64) throws(EventLogError) -> JournalAnswer {
        var position = min(position, journal.next)
        var left = Self.searchSteps
        while let file = journal.file(before: position) {
            guard left > 0 else { return .unfinished(before: position) }
            left -= 1
            switch try ending(of: job.journalHash, in: file, before: position, &left) {
            case .unknown: return .unfinished(before: position)
            case .absent: position = file.first
            case .at(let found):
                position = found
                guard try read(found) else { continue }
                let event = events[Int(found - events[0].position)]
                if event.job == job, event.board == board { return .events([event], next: event.previous ?? 0) }
            }
        }
        return .missing
    }

    /// `unknown` if the index is not complete after the steps that were left.
    private func ending(
        of job: UInt32, in file: EventJournal.File, before position: UInt64, _ left: inout Int
    ) throws(EventLogError) -> EventJournal.Ending {
        if file.isLast {
            guard try complete(&latest, of: file, &left) else { return .unknown }
            return latest?.last(job, before: position).map { .at($0) } ?? .absent
        }
        if older?.first != file.first {
            let known = try journal.ending(of: job, in: file.first, before: position)
            guard known == .unknown else { return known }
        }
        guard try complete(&older, of: file, &left), let index = older else { return .unknown }
        // Without space for its file, the index stays in memory until that of another one is made.
        if (try? journal.write(index)) != nil { older = nil }
        return index.last(job, before: position).map { .at($0) } ?? .absent
    }

    /// Reads the events of a file that its index lacks. Returns false if some are left.
    private func complete(
        _ index: inout JournalIndex?, of file: EventJournal.File, _ left: inout Int
    ) throws(EventLogError) -> Bool {
        if index?.first != file.first { index = JournalIndex(first: file.first) }
        while let next = index?.next, next < file.end {
            guard left > 0 else { return false }
            left -= 1
            if try read(next) {
                for event in events[Int(next - events[0].position)...] where event.position < file.end { index?.add(event) }
            } else {
                index?.skip(to: journal.positionAfterBlock(with: next))
            }
        }
        return true
    }
}

extension JournalIndex {
    fileprivate mutating func add(_ event: JobEvent) { add(event.position, event.kind, event.job) }

    fileprivate mutating func add(_ page: EventPage) {
        for offset in page.indices { add(page.position(at: offset), page.kind(at: offset), page.job(at: offset)) }
    }

    private mutating func add(_ position: UInt64, _ kind: JobEvent.Kind, _ job: JobID?) {
        add(position, ended: kind == .consumed || kind == .purged ? job?.journalHash : nil)
    }
}

extension JobID {
    /// The same in all versions, since it is in files. Jobs may share it.
    var journalHash: UInt32 {
        var mixed = high ^ (low &* 0x9e37_79b9_7f4a_7c15)
        mixed = (mixed ^ (mixed >> 32)) &* 0xd6e8_feb8_6659_fd93
        return UInt32(mixed >> 32)
    }
}
