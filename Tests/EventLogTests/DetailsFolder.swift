import Consensus
import DiskSimulation
import EventLog
import Testing

/// A process that has opened the details files on a disk.
struct DetailsFolder {
    let store: DetailsStore
    let reader: DetailsReader
    /// What it found at its start.
    let files: [DetailsFile]

    init(on disk: any Disk, maxFileBytes: Int = 1 << 20) throws(EventLogError) {
        var files: [DetailsFile] = []
        store = try DetailsStore(on: disk, cluster: tag, maxFileBytes: maxFileBytes) { files.append($0) }
        reader = DetailsReader(on: disk, cluster: tag)
        self.files = files
    }

    /// The details of a key. Those of odd keys can be compressed.
    static func details(_ key: UInt64, bytes: Int = 100) -> [UInt8] {
        var random = SeededRandom(key)
        return key % 2 == 0 ? random.bytes(bytes) : random.bytes(bytes / 4) + [UInt8](repeating: 32, count: bytes - bytes / 4)
    }

    static func record(_ key: UInt64, bytes: Int = 100) -> DetailsRecord {
        DetailsRecord(key: key, details: details(key, bytes: bytes))
    }

    /// A disk with one closed file.
    static func disk(with keys: ClosedRange<UInt64>, bytes: Int = 100) throws -> (SimulatedDisk, [DetailsCopy]) {
        let disk = SimulatedDisk()
        let folder = try DetailsFolder(on: disk, maxFileBytes: 64 << 20)
        let copies = try folder.append(keys, bytes: bytes)
        try folder.store.close()
        return (disk, copies)
    }

    var copies: [DetailsCopy] { files.flatMap(\.copies) }

    /// Appends records, and closes each file that is full.
    @discardableResult func append(_ keys: ClosedRange<UInt64>, bytes: Int = 100) throws(EventLogError) -> [DetailsCopy] {
        let records = keys.map { Self.record($0, bytes: bytes) }
        var copies: [DetailsCopy] = []
        while true {
            copies += try store.append(records[copies.count...])
            guard copies.count < records.count else { return copies }
            try store.close()
        }
    }

    /// The keys of those copies that can be read. Other details than the key's are an issue.
    func readable(_ copies: [DetailsCopy], bytes: Int = 100) -> [UInt64] {
        copies.filter { copy in
            let details = Self.details(copy.key, bytes: bytes)
            guard let read = try? reader.details(DetailsReference(key: copy.key, details: details), from: copy) else {
                return false
            }
            #expect(read == details)
            return true
        }.map(\.key)
    }
}
