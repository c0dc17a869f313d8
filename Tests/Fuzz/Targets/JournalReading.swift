import BoardRules
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage

/// Checks a journal with any files: it opens, every event is found at its position, and the journal takes further events.
enum JournalReading {
    static func check(_ files: [(name: String, bytes: [UInt8])]) {
        let disk = SimulatedDisk()
        for file in files { LogFolderMaker.write(file.bytes, to: file.name, on: disk) }
        let journal = open(disk)
        readAll(journal)
        // Searches end, whatever the indexes say.
        var before = UInt64.max
        while let found = last(in: journal, before: before) {
            hold(found.job == JournalMaker.job && found.board == "b" && found.position < before, "a search found \(found)")
            before = found.position
        }
        let position = max(1, journal.next)
        let event = JobEvent(
            position: position, kind: .purged, time: JobTimestamp(milliseconds: 7), board: "b", job: JournalMaker.job, name: "n")
        journal.write(EventPage([event]))
        hold(journal.next == position + 1 && last(in: journal) == event, "an event that was written is not found")
        disk.kill()
        let again = open(disk)
        hold(again.next == position + 1 && last(in: again) == event, "the next process lacks the last event")
        readAll(again)
    }

    private static func open(_ disk: SimulatedDisk) -> ArchiveService {
        do {
            return try ArchiveService(on: disk, cluster: Digests.cluster, options: ArchiveOptions())
        } catch {
            fatalError("broken promise: a journal keeps its node from starting: \(error)")
        }
    }

    /// Reads from the oldest event on, and begins again behind each gap that is found.
    private static func readAll(_ journal: ArchiveService) {
        while let oldest = journal.oldest {
            var next = oldest
            while case .events(let events, let end) = journal.answer(
                .forward(from: next, end: journal.next, board: nil, JobFilter()))
            {
                hold(events.map(\.position) == Array(next..<end) && end > next, "events \(next) to \(end) have other positions")
                next = end
            }
            guard next < journal.next else { return }
            hold(journal.oldest.map { $0 > oldest } ?? true, "event \(next) is missing, and the oldest is still \(oldest)")
        }
    }

    private static func last(in journal: ArchiveService, before end: UInt64 = .max) -> JobEvent? {
        var before = end
        for _ in 0..<100 {
            guard before > 1 else { return nil }
            switch journal.answer(.last(of: JournalMaker.job, board: "b", SearchRange(1..<before, skipsHoles: true))) {
            case .events(let events, _): return events.first
            case .unfinished(let position): before = position
            case .missing, .unavailable, .finished, .scanned, .blocks:
                fatalError("broken promise: a search fails without a reason")
            }
        }
        fatalError("broken promise: a search does not end")
    }
}
