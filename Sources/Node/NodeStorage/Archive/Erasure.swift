import BoardState
import EventLog
import NodeEngine

/// How far a node has removed purged jobs from its files.
struct Erasure {
    /// The marks of some positions, while the files before them are rewritten one after another.
    struct Pass {
        /// The position of the last mark for each id and board.
        var marks: [JobID: [String: UInt64]] = [:]
        var end: UInt64
        /// There are more marks than one pass takes.
        var isPartial = false
        var cursor: UInt64 = 0
        /// It also has the purges that the ledger lists before this position.
        var listed: UInt64?
        /// From here on, records were still in memory when it began.
        var written: UInt64

        mutating func add(_ job: JobID, on board: String, before position: UInt64) {
            marks[job, default: [:]][board] = max(position, marks[job]?[board] ?? 0)
        }

        func hides(_ record: FinishedJob) -> Bool {
            record.fate == .complete && record.consumed < marks[record.job.id]?[record.job.board] ?? 0
        }
    }

    /// The files have nothing that the marks before this position hide.
    var done: NotedPosition
    /// There may be marks from `done` on.
    var hasMarks = true
    /// The same as `done`, but only for this process. It also passes over holes.
    var checked: UInt64 = 0
    var pass: Pass?
    /// The files have nothing of the purges that the ledger lists before this position.
    var listed: UInt64 = 0
    /// The files before this position have nothing that floors or tombstones hide.
    var swept: NotedPosition
    /// What the files from `swept` on are being cleared of.
    var hidden: HiddenJobs?
    /// No file is left to sweep.
    var isSwept = false

    /// Throws `transient` if descriptors or memory are short.
    init(on disk: any Disk) throws(EventLogError) {
        done = try NotedPosition("finished-erased-", on: disk)
        swept = try NotedPosition("finished-swept-", on: disk)
    }

    mutating func sweepAgain(from position: UInt64) throws(EventLogError) {
        isSwept = false
        try swept.set(position)
    }

    /// To be called before records are written from this position on. They may be hidden by what counts as done.
    mutating func reopen(from position: UInt64, hasMarks: Bool) throws(EventLogError) {
        if hasMarks { self.hasMarks = true }
        checked = min(checked, position)
        if position < swept.value { try sweepAgain(from: position) }
        guard position < pass?.end ?? done.value else { return }
        pass = nil
        self.hasMarks = true
        if position < done.value { try done.set(position) }
    }

    /// The same before blocks from a peer are written.
    mutating func reopenForCopies(from position: UInt64) throws(EventLogError) {
        listed = 0
        pass = nil
        try reopen(from: position, hasMarks: true)
    }
}

extension StoredJobs {
    /// A pass takes the marks of at most this many blocks.
    private static let markedBlocks = 256

    var erasureProgress: ErasureProgress {
        var progress = ErasureProgress()
        progress.rewrittenBytes = files.rewrittenBytes
        progress.hasSurplus = files.hasSurplus
        progress.unreadFile = files.unreadFile
        guard erasure.isSwept, !files.isFilling, !files.hasDamage else { return progress }
        let marked =
            erasure.hasMarks ? max(erasure.done.value, erasure.checked) : pending.first { $0.fate != .complete }?.consumed
        // Blocks that wait in memory are not rewritten.
        progress.marked = min(marked ?? .max, files.firstUnwritten ?? .max)
        progress.listed = min(erasure.listed, files.firstUnwritten ?? .max)
        return progress
    }

    /// Rewrites one file without its purged jobs. Returns true if more should follow at once.
    func erase(beginningWith orders: ArchiveOrders.Erasure?) throws(EventLogError) -> Bool {
        if let abandoned = orders?.abandoned?.finished, try files.dropDamage(in: abandoned) { return true }
        let hidden = orders?.hidden ?? erasure.hidden
        erasure.hidden = nil
        if let hidden, try sweep(hidden) {
            erasure.hidden = hidden
            return true
        }
        if erasure.pass == nil, let hidden { erasure.pass = try beginPass(hidden) }
        // After an error the pass begins again, in its own time.
        guard var pass = erasure.pass.take() else { return false }
        let hashes = Set(pass.marks.keys.map(\.indexHash)).sorted()
        if !hashes.isEmpty, let (found, file) = try files.positions(of: hashes, inFileFrom: pass.cursor),
            file.lowerBound < pass.end || pass.listed != nil
        {
            try rewrite(file, at: found, without: pass.hides)
            pass.cursor = file.upperBound
            erasure.pass = pass
            return true
        }
        // A block that can't be read now may be readable for the next process.
        if !hashes.isEmpty && !files.hasDamage || pass.isPartial { try erasure.done.set(pass.end) }
        if let listed = pass.listed, !files.hasDamage { erasure.listed = listed }
        if !pass.isPartial, !files.hasDamage { erasure.checked = pass.written }
        erasure.hasMarks = pass.end < files.end
        if pass.isPartial { erasure.pass = try collectMarks() }
        return pass.isPartial
    }

    /// Nil if there is nothing to look for.
    private func beginPass(_ hidden: HiddenJobs) throws(EventLogError) -> Erasure.Pass? {
        let listed = hidden.purges(from: erasure.listed)
        if listed.isEmpty { erasure.listed = max(erasure.listed, hidden.next) }
        if !listed.isEmpty || pending.contains(where: { $0.fate != .complete }) { flush() }
        guard erasure.hasMarks || !listed.isEmpty else { return nil }
        var pass = try collectMarks()
        for purge in listed { pass.add(purge.job, on: purge.board, before: purge.before) }
        if !listed.isEmpty { pass.listed = min(hidden.next, files.firstUnwritten ?? .max) }
        return pass
    }

    /// Clears the next file of jobs that are deleted without a mark. Returns false if no file can have any.
    private func sweep(_ hidden: HiddenJobs) throws(EventLogError) -> Bool {
        let end = hidden.end
        func mayHaveHidden(_ block: ArchiveBlock) -> Bool { Int64(block.time) <= end.time || block.first < end.position }
        if let first = pending.first, first.job.lastModified.milliseconds <= end.time || positions.lowerBound < end.position {
            flush()
        }
        erasure.isSwept = true
        guard end.time > 0 || end.position > 0, let file = files.file(from: erasure.swept.value) else { return false }
        var blocks = [UInt64]()
        var next = max(file.lowerBound, erasure.swept.value)
        while next < file.upperBound {
            guard let block = try files.block(at: next), mayHaveHidden(block) else { break }
            blocks.append(next)
            next = block.end
        }
        // A damaged block is swept when its replacement has arrived.
        erasure.isSwept = blocks.isEmpty && files.readable.contains(next)
        guard !blocks.isEmpty else { return false }
        let isHidden = hidden.test()
        try rewrite(file, at: blocks) { $0.fate == .complete && isHidden($0.job) }
        try erasure.swept.set(next)
        return true
    }

    private func collectMarks() throws(EventLogError) -> Erasure.Pass {
        var pass = Erasure.Pass(end: erasure.done.value, written: files.firstUnwritten ?? positions.lowerBound)
        var blocks = 0
        while let (found, file) = try files.positions(of: [Self.markHash], inFileFrom: pass.end) {
            for position in found where position >= pass.end {
                guard let block = try files.block(at: position) else { continue }
                for mark in block.finishedJobs ?? [] where mark.fate != .complete {
                    pass.add(mark.job.id, on: mark.job.board, before: mark.consumed)
                }
                pass.end = block.end
                blocks = blocks + 1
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
        var affected = Set<UInt64>()
        var next = file.lowerBound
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
