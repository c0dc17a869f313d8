import BoardRules
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage
import Primitives

/// Creates files of the event journal, and corrects their digests. Written from the description in `Docs/Formats/Journal.md`.
package enum JournalMaker {
    static let fileName = "events-00000001"
    static let indexName = "index-00000001"
    static let job = JobID(high: 0x0102_0304_0506_0708, low: 0x1112_1314_1516_1718)
    private static let headerBytes = 64
    private static let blockHeaderBytes = 48
    private static let pageBytes = 4096
    private static let cluster = BlockCodec.clusterTag(Digests.cluster)

    /// Three events of one job, each in a block of its own. They are too short to be compressed.
    package static let sample: [UInt8] = write([page(1, .posted, nil), page(2, .claimed, 1), page(3, .consumed, 2)])[0].bytes

    /// The same with the checksums of format 6.
    package static let fastSample: [UInt8] =
        write([page(1, .posted, nil), page(2, .claimed, 1), page(3, .consumed, 2)], isFast: true)[0].bytes

    /// Two files: events that don't follow the last one begin another one.
    static let files = write([page(1, .posted, nil), page(2, .claimed, 1), page(3, .consumed, 2), page(9, .purged, 3)])

    /// An index that names the third event and one that is not there.
    package static let sampleIndex: [UInt8] = {
        var page = [UInt8](repeating: 0xff, count: pageBytes)
        page.put(UInt64(hash) << 32 | 2, at: 16)
        page.put(UInt64(hash) << 32 | 77, at: 24)
        return sealed(index: page)
    }()

    /// What `ArchiveService` computes of the job.
    private static let hash: UInt32 = 0x21e1_6859

    private static func page(_ position: UInt64, _ kind: JobEvent.Kind, _ previous: UInt64?) -> EventPage {
        let time = JobTimestamp(milliseconds: 5)
        return EventPage([
            JobEvent(position: position, kind: kind, time: time, board: "b", job: job, name: "n", previous: previous)
        ])
    }

    private static func write(_ pages: [EventPage], isFast: Bool = false) -> [(name: String, bytes: [UInt8])] {
        let disk = SimulatedDisk()
        do {
            let journal = try ArchiveService(on: disk, cluster: Digests.cluster, options: ArchiveOptions())
            if isFast { journal.useFastChecksums() }
            for page in pages { journal.write(page) }
            return try disk.list().map { ($0, disk.contents($0) ?? []) }
        } catch {
            preconditionFailure("\(error)")
        }
    }

    static func sealed(file bytes: [UInt8]) -> [UInt8] {
        guard bytes.count >= headerBytes else { return bytes }
        var file = bytes
        file.put(cluster, at: 8)
        file.put(Digests.of(file[..<48]), at: 48)
        var start = headerBytes
        while start + blockHeaderBytes <= file.count {
            let end = start + blockHeaderBytes + Int(file.number32(at: start + 4))
            guard end <= file.count else { break }
            let fields = Array(file[start..<start + 32])
            let stored = Array(file[start + blockHeaderBytes..<end])
            if fields.starts(with: "evtx".utf8) {
                let ofFields = XXH64.checksum(fields, seed: cluster)
                file.put(ofFields, at: start + 32)
                file.put(XXH64.checksum(stored, seed: ofFields), at: start + 40)
            } else {
                file.put(digest(fields, [cluster], stored), at: start + 32)
            }
            start = end
        }
        return file
    }

    /// Fills the last page with zeros.
    static func sealed(index bytes: [UInt8]) -> [UInt8] {
        let count = max(1, (bytes.count + pageBytes - 1) / pageBytes)
        var index = bytes + [UInt8](repeating: 0, count: count * pageBytes - bytes.count)
        for number in 0..<count {
            let start = number * pageBytes
            let entries = Array(index[start + Digests.bytes..<start + pageBytes])
            index.put(digest(entries, [1, 9, cluster, UInt64(number), UInt64(count)], []), at: start)
        }
        return index
    }

    private static func digest(_ head: [UInt8], _ numbers: [UInt64], _ tail: [UInt8]) -> [UInt8] {
        var bytes = head + [UInt8](repeating: 0, count: 8 * numbers.count)
        for (offset, number) in numbers.enumerated() { bytes.put(number, at: head.count + 8 * offset) }
        return Digests.of(bytes + tail)
    }
}
