import BoardState
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage
import WireFormat

/// Checks a store of finished jobs with one block of arbitrary bytes: it opens, and searches find only what they ask for.
package enum FinishedReading {
    /// Two parts of a batch.
    package static let sample: [UInt8] = {
        var writer = ByteWriter()
        writer.u8(1)
        for number in 1...2 as ClosedRange<UInt64> {
            var job = Job(
                id: JobID(high: 1, low: number), board: "b", name: "n", details: Array("[]".utf8), priority: .normal,
                createdOn: time, position: number, state: .complete, lastModified: time)
            job.changeRare { $0.extras = JobExtras.changing(nil) { $0.part = BatchPart(series: 2, number: number) } }
            writer.finished(FinishedJob(job, consumed: 4 + number))
        }
        return writer.bytes
    }()

    /// A job whose details are compressed on their own: a quote and a letter, 24 repeats of it, and five last bytes.
    package static let compressedSample: [UInt8] = {
        let details: [UInt8] = [0x2f] + Array("\"a".utf8) + [1, 0, 5, 0x50] + Array("aaaa\"".utf8)
        let job = Job(
            id: JobID(high: 1, low: 1), board: "b", name: "n", details: details, priority: .normal, createdOn: time, position: 1,
            state: .complete, lastModified: time)
        var writer = ByteWriter()
        writer.u8(3)
        writer.varint(31)
        writer.archived(FinishedJob(job, consumed: 5))
        return writer.bytes
    }()

    private static let time = JobTimestamp(milliseconds: 5)
    private static let positions: Range<UInt64> = 1..<20

    /// Returns the number of jobs that the searches have found.
    @discardableResult package static func check(_ content: [UInt8]) -> Int {
        let store = store(with: content)
        let id = JobID(high: 1, low: 1)
        let byID = find(FinishedSearch(board: "b", keys: [.job(.init(id: id))]), in: store)
        hold(byID.count <= 1 && byID.allSatisfy { $0.job.id == id && $0.job.board == "b" }, "a search by id found \(byID)")
        let parts = find(FinishedSearch(board: "b", keys: (1...9).map { .part(BatchPart(series: 2, number: $0)) }), in: store)
        let numbers = parts.compactMap { $0.job.extras?.values.part }.filter { $0.series == 2 }.map(\.number)
        hold(numbers.count == parts.count && numbers == numbers.sorted(), "a search for parts found \(parts)")
        hold(numbers.allSatisfy { $0 >= 1 && $0 <= 9 }, "a search for parts found the numbers \(numbers)")
        return byID.count + parts.count
    }

    package static func details(in content: [UInt8]) -> [UInt8]? {
        find(FinishedSearch(board: "b", keys: [.job(.init(id: JobID(high: 1, low: 1)))]), in: store(with: content)).first?.job
            .details
    }

    static func store(with content: [UInt8]) -> ArchiveService {
        let disk = SimulatedDisk()
        var options = ArchiveOptions()
        options.kind = .finished
        do {
            let files = ArchiveFiles(on: disk, cluster: BlockCodec.clusterTag(Digests.cluster), options: options)
            try files.open()
            try files.append(ArchiveBlock(first: positions.lowerBound, count: UInt32(positions.count), time: 5, payload: content))
            disk.kill()
            return try ArchiveService(on: disk, cluster: Digests.cluster, options: ArchiveOptions(), finished: options)
        } catch {
            fatalError("broken promise: finished jobs keep their node from starting: \(error)")
        }
    }

    private static func find(_ search: FinishedSearch, in store: ArchiveService) -> [FinishedJob] {
        guard case .finished(let records, _, _) = store.answer(.finished(search, SearchRange(positions, skipsHoles: true))) else {
            fatalError("broken promise: a search fails without a reason")
        }
        let found = records.compactMap(\.self)
        hold(found.allSatisfy { $0.job.state == .complete && positions.contains($0.consumed) }, "a search found \(found)")
        return found
    }
}
