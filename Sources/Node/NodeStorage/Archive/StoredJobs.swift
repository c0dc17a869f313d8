import BoardRules
import EventLog
package import NodeEngine
import Primitives
import WireFormat

/// A node's stored jobs, in files like those of its event journal. See `Docs/Design/Results.md`.
package final class StoredJobs {
    /// A block ends at this many jobs: a read decodes all of it.
    private static let blockJobs = 256

    let files: ArchiveFiles
    /// The records for the next block, and the positions that it covers.
    private(set) var pending: [FinishedJob] = []
    private(set) var positions: Range<UInt64> = 0..<0
    private var pendingBytes = 0
    /// See `FinishedPage.compressed`. Only while that page is being stored, since searches read `pending`.
    private var compressed: [UInt64: [UInt8]] = [:]
    private var newestTime: UInt64 = 0
    /// The time of the last page; 0 before format 4.
    private var logTime: UInt64 = 0
    var erasure: Erasure
    /// A line for each file that was not as it should be when the store was opened.
    let notes: [String]

    /// Throws `transient` if descriptors or memory are short.
    init(on disk: any Disk, cluster: UInt64, options: ArchiveOptions, reserve: DiskReserve? = nil) throws(EventLogError) {
        var options = options
        options.kind = .finished
        files = ArchiveFiles(
            on: disk, cluster: cluster, options: options, reserve: reserve,
            indexer: { $0.finishedJobs.map(Self.entries) },
            newestTime: { $0.finishedJobs.map { UInt64(clamping: $0.last?.job.lastModified.milliseconds ?? 0) } })
        notes = try files.openOrReport()
        erasure = try Erasure(on: disk)
        positions = files.next..<files.next
        newestTime = files.newestTime ?? 0
    }

    package var bytes: UInt64 { files.bytes }
    /// How often a file could not be read or written.
    package var failures: UInt64 { files.failures }

    /// Includes what is not written yet, since the log still has that.
    var readable: RangeSet<UInt64> { files.readable.union(RangeSet(positions)) }

    package var reach: FinishedReach {
        var reach = FinishedReach()
        let oldest = positions.lowerBound == files.end ? files.oldest : nil
        reach.position = oldest ?? (positions.isEmpty ? nil : positions.lowerBound)
        let stored = oldest == nil ? nil : files.oldestTime.map { JobTimestamp(milliseconds: Int64($0)) }
        reach.time = stored ?? pending.first?.job.lastModified
        reach.isFull = oldest != nil && files.isFull(at: newestTime)
        return reach
    }

    /// Returns the last failure, once.
    package func takeFailure() -> String? { files.takeFailure() }

    package func store(_ page: FinishedPage) {
        logTime = page.time
        guard page.positions.upperBound > positions.upperBound else { return }
        // A block counts its positions in 32 bits.
        if page.positions.lowerBound > positions.upperBound || page.positions.upperBound - positions.lowerBound > 1 << 31 {
            flush(isThorough: true)
            let start = max(page.positions.lowerBound, positions.upperBound)
            positions = start..<start
        }
        // A replay may span months, but a file expires only with its newest job.
        if !pending.isEmpty, !page.jobs.isEmpty,
            page.jobs[0].job.lastModified.milliseconds - pending[0].job.lastModified.milliseconds > files.options.segmentAge
        {
            flush()
        }
        compressed = page.compressed
        // In runs, since each access to a property of a class is checked.
        let jobs = page.jobs
        let next = positions.upperBound
        let maxBytes = files.maxBlockBytes
        var start = jobs.firstIndex { $0.consumed >= next } ?? jobs.count
        while start < jobs.count {
            let limit = min(jobs.count, start + Self.blockJobs - pending.count)
            var end = start
            var bytes = pendingBytes
            repeat {
                bytes += page.sizes[end]
                end += 1
            } while end < limit && bytes < maxBytes
            pending.append(contentsOf: jobs[start..<end])
            positions = positions.lowerBound..<jobs[end - 1].consumed + 1
            pendingBytes = bytes
            start = end
            if pending.count >= Self.blockJobs || bytes >= maxBytes { flush() }
        }
        positions = positions.lowerBound..<page.positions.upperBound
        if !compressed.isEmpty { flush() }
        compressed = [:]
    }

    /// Writes the jobs that wait. `isThorough`: also if there are none, so that their positions don't look like a hole after a
    /// restart. Before format 4, no file begins without a job.
    package func flush(isThorough: Bool = false) {
        let isDue = isThorough && !positions.isEmpty && (logTime > 0 || positions.lowerBound == files.end)
        guard !pending.isEmpty || isDue else { return }
        let time = pending.first.map { UInt64(max(0, $0.job.lastModified.milliseconds)) } ?? max(newestTime, logTime)
        newestTime = min(time, ArchiveOptions.latestTime)
        if !pending.isEmpty || newestTime > 0 {
            let entries = Self.entries(for: pending)
            // A replay may bring back what was erased.
            try? erasure.reopen(from: positions.lowerBound, hasMarks: entries.contains { $0.hash == Self.markHash })
            files.store(ArchiveBlock(positions, time: newestTime, jobs: pending, compressed: compressed), entries: entries)
        }
        pending.removeAll(keepingCapacity: true)
        positions = positions.upperBound..<positions.upperBound
        pendingBytes = 0
    }

    func cut(at position: UInt64) {
        guard positions.upperBound > position else { return }
        pending.removeAll { $0.consumed >= position }
        positions = min(positions.lowerBound, position)..<position
        if files.end > position { cutFiles { () throws(EventLogError) in try files.cut(at: position) } }
    }

    /// Precondition: nothing was stored yet.
    func cutDamage(from position: UInt64) {
        cutFiles { () throws(EventLogError) in try files.cutDamage(from: position) }
        positions = files.next..<files.next
    }

    private func cutFiles(_ cut: () throws(EventLogError) -> Void) {
        do throws(EventLogError) {
            try cut()
            // A rewrite would also drop blocks that may be readable later.
            guard files.hasTornEnd, !files.hasDamage else { return }
            // The jobs behind the cut would otherwise stay in the file, where no purge finds them.
            try? files.rewrite(fileWith: files.next - 1) { $0.isCut ? $0.keeping($0.first..<$0.end) : nil }
        } catch {
            files.failed(error)
        }
    }
}
