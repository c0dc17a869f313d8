import BoardRules
import EventLog
package import NodeEngine
import Primitives
import WireFormat

/// A node's finished jobs, in files like those of its event journal. See `Docs/Design/Results.md`.
///
/// Nothing that happens to them harms the node: what can't be written or read leaves a gap, for which clients ask other nodes.
package final class FinishedStore {
    /// A block ends at this many jobs: a read decodes all of it.
    private static let blockJobs = 256
    /// The first byte of a block.
    private static let format: UInt8 = 1

    let files: EventJournal
    /// The jobs for the next block, and the positions that it covers.
    private(set) var pending: [FinishedJob] = []
    private var (positions, pendingBytes): (Range<UInt64>, Int) = (0..<0, 0)
    /// The index of the last file, as far as it was made.
    var latest: JournalIndex?
    /// The first positions of complete files whose indexes can't be written. They are not searched until the next file begins.
    var unindexed: Set<UInt64> = []
    private var lastRead: (positions: Range<UInt64>, jobs: [FinishedJob]) = (0..<0, [])
    private var newestTime: UInt64 = 0
    /// A line for each file that was not as it should be when the store was opened.
    private(set) var notes: [String] = []
    /// How often jobs were lost.
    package private(set) var failures: UInt64 = 0
    private var failure: String?

    /// Throws `transient` if descriptors or memory are short.
    init(on disk: any Disk, cluster: String, options: JournalOptions) throws(EventLogError) {
        var options = options
        options.kind = .finished
        files = EventJournal(on: disk, cluster: BlockCodec.clusterTag(cluster), options: options)
        do throws(EventLogError) {
            notes = try files.open()
        } catch {
            guard error.code != .transient else { throw error }
            beginAgain(error)
        }
        (positions, newestTime) = (files.next..<files.next, files.newestTime ?? 0)
    }

    package var bytes: UInt64 { files.bytes }

    package var reach: FinishedReach {
        var reach = FinishedReach()
        let oldest = positions.lowerBound == files.next ? files.oldest : nil
        reach.position = unindexed.isEmpty ? oldest ?? (positions.isEmpty ? nil : positions.lowerBound) : nil
        let stored = oldest == nil ? nil : files.oldestTime.map { JobTimestamp(milliseconds: Int64($0)) }
        reach.time = stored ?? pending.first?.job.lastModified
        reach.isFull = oldest != nil && unindexed.isEmpty && files.isFull(at: newestTime)
        return reach
    }

    /// Returns the last failure, once.
    package func takeFailure() -> String? { failure.take() }

    // MARK: Writing

    package func store(_ page: FinishedPage) {
        guard page.positions.upperBound > positions.upperBound else { return }
        // A block counts its positions in 32 bits.
        if page.positions.lowerBound > positions.upperBound || page.positions.upperBound - positions.lowerBound > 1 << 31 {
            flush(isThorough: true)
            let start = max(page.positions.lowerBound, positions.upperBound)
            positions = start..<start
        }
        // In runs, since each access to a property of a class is checked.
        let (jobs, next, mostBytes) = (page.jobs, positions.upperBound, files.mostBlockBytes)
        var start = jobs.firstIndex { $0.consumed >= next } ?? jobs.count
        while start < jobs.count {
            let limit = min(jobs.count, start + Self.blockJobs - pending.count)
            var (end, bytes) = (start, pendingBytes)
            repeat {
                bytes += page.sizes[end]
                end += 1
            } while end < limit && bytes < mostBytes
            pending.append(contentsOf: jobs[start..<end])
            positions = positions.lowerBound..<jobs[end - 1].consumed + 1
            (pendingBytes, start) = (bytes, end)
            if pending.count >= Self.blockJobs || bytes >= mostBytes { flush() }
        }
        positions = positions.lowerBound..<page.positions.upperBound
    }

    /// Writes the jobs that wait. `isThorough`: also if there are none, so that their positions don't look like a gap after a
    /// restart.
    package func flush(isThorough: Bool = false) {
        guard !pending.isEmpty || isThorough && !positions.isEmpty && positions.lowerBound == files.next else { return }
        let payload = Self.payload(of: &pending)
        let time = pending.first.map { UInt64(max(0, $0.job.lastModified.milliseconds)) } ?? newestTime
        newestTime = min(time, JournalOptions.latestTime)
        let block = JournalBlock(
            first: positions.lowerBound, count: UInt32(clamping: positions.count), time: newestTime, payload: payload)
        do throws(EventLogError) {
            if !pending.isEmpty || newestTime > 0 {
                try files.append(block)
                addToIndex(&pending, through: block)
            }
        } catch {
            // A shortage leaves a gap, but the files that were written are still good.
            if error.code == .transient { failed(error) } else { beginAgain(error) }
        }
        pending.removeAll(keepingCapacity: true)
        (positions, pendingBytes) = (positions.upperBound..<positions.upperBound, 0)
    }

    private static func payload(of jobs: inout [FinishedJob]) -> [UInt8] {
        var writer = ByteWriter()
        writer.u8(format)
        jobs.lendEach { writer.finished($0) }
        return writer.bytes
    }

    func cut(at position: UInt64) {
        guard positions.upperBound > position else { return }
        pending.removeAll { $0.consumed >= position }
        positions = min(positions.lowerBound, position)..<position
        guard files.next > position else { return }
        (lastRead, latest) = ((0..<0, []), nil)
        do throws(EventLogError) {
            try files.cut(at: position)
        } catch {
            beginAgain(error)
        }
    }

    /// Removes everything. While there is nothing, for example on a full disk, that is no new failure.
    private func beginAgain(_ error: EventLogError) {
        if files.next > 0 || failures == 0 { failed(error) }
        (lastRead, latest, unindexed) = ((0..<0, []), nil, [])
        try? files.removeAll()
    }

    func failed(_ error: EventLogError) { (failures, failure) = (failures + 1, error.description) }

    // MARK: Reading

    /// The block that covers a position; nil if it is lost. Throws only `transient`.
    func block(at position: UInt64) throws(EventLogError) -> (positions: Range<UInt64>, jobs: [FinishedJob])? {
        if lastRead.positions.contains(position) { return lastRead }
        do throws(EventLogError) {
            guard let block = try files.block(at: position) else { return nil }
            if let jobs = Self.jobs(in: block) {
                lastRead = (block.first..<block.end, jobs)
                return lastRead
            }
            try files.lose(position, because: "they can't be decoded")
        } catch {
            if error.code == .transient { throw error }
            failed(error)
        }
        return nil
    }

    private static func jobs(in block: JournalBlock) -> [FinishedJob]? {
        block.payload.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            guard (try? reader.u8()) == format else { return nil }
            var jobs: [FinishedJob] = []
            while reader.remaining > 0 {
                guard let job = try? reader.finished(), job.job.state == .complete, job.consumed >= block.first else {
                    return nil
                }
                // The rest was cut off.
                if job.consumed < block.end { jobs.append(job) }
            }
            return jobs
        }
    }
}
