import BoardRules
import EventLog
import NodeEngine

/// Finds the last events of jobs that their boards have forgotten. A file's index has an entry for each event that ended a job.
extension ArchiveService {
    static func entries(for page: EventPage) -> [ArchiveIndex.Entry] {
        page.indices.compactMap { offset in
            guard page.kind(at: offset) == .consumed || page.kind(at: offset) == .purged else { return nil }
            return page.job(at: offset).map { ($0.indexHash, page.position(at: offset)) }
        }
    }

    func last(of job: JobID, on board: String, in range: SearchRange) throws(EventLogError) -> ArchiveAnswer {
        var found: JobEvent?
        let before = try journal.search([job.indexHash], in: range.positions, skipsHoles: range.skipsHoles) { block in
            guard let events = block.events else { return nil }
            found = events.last {
                $0.job == job && $0.board == board && ($0.kind == .consumed || $0.kind == .purged)
                    && range.positions.contains($0.position)
            }
            return found != nil
        }
        if let found { return .events([found], next: found.previous ?? 0) }
        return before == range.positions.upperBound ? .missing : .unfinished(before: before)
    }
}

extension JobID {
    /// The job's hash in the archive's indexes. It is stored, so it must never change. Jobs may share it.
    var indexHash: UInt32 {
        var mixed = high ^ (low &* 0x9e37_79b9_7f4a_7c15)
        mixed = (mixed ^ (mixed >> 32)) &* 0xd6e8_feb8_6659_fd93
        return UInt32(mixed >> 32)
    }
}
