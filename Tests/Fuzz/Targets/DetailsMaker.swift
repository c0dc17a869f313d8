import DiskSimulation
import EventLog
import Primitives

/// Creates a details file, and corrects checksums. Written from the description in `Docs/Formats/Details.md`.
package enum DetailsMaker {
    static let fileName = "details-00000001"
    static let cluster = BlockCodec.clusterTag(Digests.cluster)
    private static let headerBytes = 24
    private static let leadBytes = 40
    private static let entryBytes = 12
    private static let trailerBytes = 12

    /// Two records, of which the second is compressed.
    package static let sample: [UInt8] = {
        let disk = SimulatedDisk()
        let text = "\"" + String(repeating: "a", count: 62) + "\""
        do {
            let store = try DetailsStore(on: disk, cluster: cluster) { _ in }
            _ = try store.append([
                DetailsRecord(key: 300, details: Array("[1,2]".utf8)), DetailsRecord(key: 7, details: Array(text.utf8)),
            ])
            try store.close()
        } catch {
            preconditionFailure("\(error)")
        }
        return disk.contents(fileName) ?? []
    }()

    package static func sealed(_ bytes: [UInt8]) -> [UInt8] {
        guard bytes.count >= headerBytes + trailerBytes else { return bytes }
        var file = bytes
        func checksum(_ range: Range<Int>, seed: UInt64 = 0) -> UInt64 { XXH64.checksum(Array(file[range]), seed: seed) }
        file.put(cluster, at: 8)
        file.put(checksum(0..<16), at: 16)
        let count = Int(file.number32(at: file.count - trailerBytes))
        let index = file.count - trailerBytes - count * entryBytes
        var start = headerBytes
        while start + leadBytes <= file.count {
            let length = file.number32(at: start + 24)
            let stored = file.number32(at: start + 28)
            let end = start + leadBytes + Int(stored)
            guard end <= (index < headerBytes ? file.count : index) else { break }
            if stored == length { file.put(checksum(start + leadBytes..<end), at: start + 32) }
            file.put(checksum(start + 16..<end), at: start + 8)
            file.put(checksum(start + 8..<start + leadBytes, seed: cluster &+ UInt64(start)), at: start)
            start = end
        }
        if index >= headerBytes { file.put(checksum(index..<file.count - 8, seed: cluster), at: file.count - 8) }
        return file
    }
}
