import BoardRules
import EventLog

/// How far a node has removed purged jobs from its files. The name of an empty file says so to the next process.
struct Erasure {
    /// The marks of some positions, while the files before them are rewritten one after another.
    struct Pass {
        /// The position of the last mark for each id and board.
        var marks: [JobID: [String: UInt64]] = [:]
        var end: UInt64
        /// There are more marks than one pass takes.
        var isPartial = false
        var cursor: UInt64 = 0

        func hides(_ record: FinishedJob) -> Bool {
            record.fate == .complete && record.consumed < marks[record.job.id]?[record.job.board] ?? 0
        }
    }

    private static let prefix = "finished-erased-"

    private let disk: any Disk
    /// The files have nothing that the marks before this position hide.
    private(set) var done: UInt64
    /// There may be marks from `done` on.
    var hasMarks = true
    var pass: Pass?

    /// Throws `transient` if descriptors or memory are short.
    init(on disk: any Disk) throws(EventLogError) {
        self.disk = disk
        do {
            let noted = try disk.list().compactMap { $0.hasPrefix(Self.prefix) ? UInt64($0.dropFirst(Self.prefix.count)) : nil }
            done = noted.min() ?? 0
            for position in noted where position != done { try? disk.remove(Self.prefix + "\(position)") }
        } catch {
            if error.reason == .transient { throw EventLogError(error) }
            done = 0
        }
    }

    /// To be called before records are written from this position on. They may be hidden by marks that count as done.
    mutating func reopen(from position: UInt64, hasMarks: Bool) throws(EventLogError) {
        if hasMarks { self.hasMarks = true }
        guard position < pass?.end ?? done else { return }
        (pass, self.hasMarks) = (nil, true)
        if position < done { try note(position) }
    }

    mutating func note(_ position: UInt64) throws(EventLogError) {
        guard position != done else { return }
        let (old, new) = (Self.prefix + "\(done)", Self.prefix + "\(position)")
        done = position
        do throws(DiskError) {
            // Without a note, the next process only repeats work.
            do throws(DiskError) { try disk.remove(old) } catch { if error.reason != .notFound { throw error } }
            if let file = try? disk.open(new, create: true) { disk.close(file) }
            try disk.syncFolder()
        } catch {
            throw EventLogError(error)
        }
    }
}

extension FinishedStore {
    /// A pass takes the marks of at most this many blocks.
    private static let markedBlocks = 256

    /// Rewrites one file without its purged jobs. Returns true if more should follow at once.
    func erase(mayBegin: Bool) throws(EventLogError) -> Bool {
        if erasure.pass == nil {
            guard mayBegin else { return false }
            if pending.contains(where: { $0.fate != .complete }) { flush() }
            guard erasure.hasMarks else { return false }
            erasure.pass = try collectMarks()
        }
        // After an error the pass begins again, in its own time.
        guard var pass = erasure.pass.take() else { return false }
        let hashes = Set(pass.marks.keys.map(\.journalHash)).sorted()
        if !hashes.isEmpty, let (found, file) = try files.positions(of: hashes, inFileFrom: pass.cursor),
            file.lowerBound < pass.end
        {
            try rewrite(file, at: found, without: pass.hides)
            pass.cursor = file.upperBound
            erasure.pass = pass
            return true
        }
        // A block that can't be read now may be readable for the next process.
        if !hashes.isEmpty && !files.hasDamage || pass.isPartial { try erasure.note(pass.end) }
        erasure.hasMarks = pass.end < files.next
        if pass.isPartial { erasure.pass = try collectMarks() }
        return pass.isPartial
    }

    private func collectMarks() throws(EventLogError) -> Erasure.Pass {
        var (pass, blocks) = (Erasure.Pass(end: erasure.done), 0)
        while let (found, file) = try files.positions(of: [Self.markHash], inFileFrom: pass.end) {
            for position in found where position >= pass.end {
                guard let block = try files.block(at: position) else { continue }
                for mark in block.finishedJobs ?? [] where mark.fate != .complete {
                    pass.marks[mark.job.id, default: [:]][mark.job.board] = mark.consumed
                }
                (pass.end, blocks) = (block.end, blocks + 1)
                pass.isPartial = blocks == Self.markedBlocks
                if pass.isPartial { return pass }
            }
            pass.end = file.upperBound
        }
        return pass
    }

    /// Rewrites a file if a block with one of these positions has a hidden record.
    private func rewrite(
        _ file: Range<UInt64>, at positions: [UInt64], without isHidden: (FinishedJob) -> Bool
    ) throws(EventLogError) {
        var (affected, next) = (Set<UInt64>(), file.lowerBound)
        for position in positions where position >= next {
            guard let block = try files.block(at: position) else { continue }
            if block.finishedJobs?.contains(where: isHidden) == true { affected.insert(block.first) }
            next = block.end
        }
        guard !affected.isEmpty else { return }
        try files.rewrite(fileWith: file.lowerBound) { block in
            affected.contains(block.first) ? block.keeping(block.first..<block.end) { !isHidden($0) } : nil
        }
    }
}
