import BoardRules
import Consensus
import EventLog
import NodeEngine

/// The large details that a snapshot names.
struct NamedDetails: Sendable {
    /// The snapshot's last entry, and its last position.
    let index: LogIndex
    let position: UInt64
    /// In ascending order.
    let keys: [UInt64]

    /// Nil before format 6. The snapshot says which format it has; a folder's superblock may be damaged.
    static func ifAny(in file: SnapshotFile, limits: BoardLimits) throws(EventLogError) -> NamedDetails? {
        var decoder = SnapshotDecoder(findingReferences: limits)
        var start: [UInt8] = []
        for number in file.contents.chunks.indices where start.count < 8 { start += try file.chunk(number) }
        // Reading it whole reports what is wrong with it.
        if (try? decoder.take(Array(start.prefix(8)))) != nil, decoder.format < .six { return nil }
        return try NamedDetails(in: file, limits: limits)
    }

    /// Reads only the snapshot's jobs, one at a time.
    init(in file: SnapshotFile, limits: BoardLimits) throws(EventLogError) {
        var decoder = SnapshotDecoder(findingReferences: limits)
        for number in file.contents.chunks.indices where !decoder.outline.hasAllReferences {
            let chunk = try file.chunk(number)
            do { try decoder.take(chunk) } catch {
                throw EventLogError(.damaged, "the snapshot up to entry \(file.contents.last.index) can't be read: \(error)")
            }
        }
        (index, position) = (file.contents.last.index, decoder.outline.position)
        keys = (decoder.outline.references ?? []).map(\.key).sorted()
    }

    /// Whether neither this snapshot nor any later state names the key.
    func isDead(_ key: UInt64) -> Bool {
        guard key <= position else { return false }
        let slot = keys.firstIndex(bisecting: { $0 >= key })
        return slot == keys.count || keys[slot] != key
    }
}
