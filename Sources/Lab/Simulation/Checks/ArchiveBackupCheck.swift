import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage

/// Adds a node's archive to its backup, restores that up to some position, and cuts the power. The new folder must have every
/// event and result up to there, except for those that the backup says it lacks, and nothing later.
struct ArchiveBackupCheck {
    let archive: SimulatedDisk
    /// All committed ones.
    let events: [JobEvent]
    private(set) var wasChecked = false

    init(archive: SimulatedDisk, events: [JobEvent]) {
        self.archive = archive
        self.events = events
    }

    /// Returns the whole backup.
    mutating func complete(_ start: [UInt8], settings: EngineSettings, _ random: inout SplitMix64) throws -> [UInt8] {
        let source = try FolderArchive(on: archive, cluster: BlockCodec.clusterTag(settings.cluster))
        let options = ArchiveOptions(maxBytes: 1 << 19)
        let bytes = try source.appended(to: start)
        let disk = SimulatedDisk()
        let limit = random.below(2) == 0 ? nil : random.below(UInt64(events.count) + 1)
        var replay = BackupReplay(until: limit.map { .position($0) }, settings: settings) { () throws(EventLogError) in
            try RestoredArchive(on: disk, cluster: "restored", options: options, finished: options)
        } details: {
            SimulatedDisk()
        }
        let backup: BackupReplay.Contents
        do {
            try replay.take(bytes)
            backup = try replay.finish()
        } catch {
            guard error.code == .notInLog, limit != nil else { throw Violation("a restore of the archive fails: \(error)") }
            return bytes
        }
        disk.crash(using: &random)
        let restored = try ArchiveService(on: disk, cluster: "restored", options: options, finished: options)
        if backup.state.machine.hasArchive { try check(restored, backup) }
        return bytes
    }

    private mutating func check(_ restored: ArchiveService, _ backup: BackupReplay.Contents) throws(Violation) {
        let end = backup.state.machine.lastPosition + 1
        for (part, archived) in backup.archive.sorted(by: { $0.key.rawValue < $1.key.rawValue }) {
            var plan = backup.state.machine.archive[part].flatMap { $0.isKept ? $0 : nil } ?? ArchivePlan()
            plan.begin(at: archived.first)
            let readable = restored.readable(part)
            guard readable.ranges.last?.upperBound ?? 0 <= end,
                plan.kept(before: end).subtracting(readable).size <= archived.missing
            else {
                throw Violation(
                    "a restore through \(end - 1) has the \(part.contents) of \(readable), and the backup \(archived)")
            }
        }
        for range in restored.readable(.events).ranges {
            let question = ArchiveQuestion.forward(from: range.lowerBound, end: range.upperBound, board: nil, JobFilter())
            guard case .events(let found, let next) = restored.answer(question),
                found.elementsEqual(events[Int(range.lowerBound) - 1..<Int(next) - 1])
            else { throw Violation("a restore has other events at \(range)") }
        }
        let ofBoard = events.filter { $0.board == SimulatedResults.board }
        let purged = Set(ofBoard.filter { $0.kind == .purged }.map(\.job))
        for event in ofBoard where event.kind == .consumed && restored.readable(.finished).contains(event.position) {
            guard let id = event.job, !purged.contains(id) else { continue }
            let search = FinishedSearch(board: event.board, keys: [.job(.init(id: id))])
            guard
                case .finished(let found, _, _) = restored.answer(
                    .finished(search, SearchRange(event.position..<event.position + 1))),
                found[0]?.job.result == SimulatedResults.result(of: id)
            else { throw Violation("a restore lacks the result of job \(id)") }
        }
        wasChecked = true
    }
}
