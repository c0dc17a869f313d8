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

    /// Nil before format 6.
    static func ifAny(in file: SnapshotFile, limits: BoardLimits) throws(EventLogError) -> NamedDetails? {
        try file.format() < .six ? nil : NamedDetails(in: file, limits: limits)
    }

    /// Reads only the snapshot's jobs, one at a time. `visit`: gets the whole references.
    init(in file: SnapshotFile, limits: BoardLimits, visit: ([DetailsReference]) -> Void = { _ in }) throws(EventLogError) {
        var decoder = SnapshotDecoder(findingReferences: limits)
        for number in file.contents.chunks.indices where !decoder.outline.hasAllReferences {
            let chunk = try file.chunk(number)
            do { try decoder.take(chunk) } catch {
                throw EventLogError(.damaged, "the snapshot up to entry \(file.contents.last.index) can't be read: \(error)")
            }
        }
        index = file.contents.last.index
        position = decoder.outline.position
        keys = (decoder.outline.references ?? []).map(\.key).sorted()
        visit(decoder.outline.references ?? [])
    }

    /// Whether neither this snapshot nor any later state names the key.
    func isDead(_ key: UInt64) -> Bool {
        guard key <= position else { return false }
        let slot = keys.firstIndex(bisecting: { $0 >= key })
        return slot == keys.count || keys[slot] != key
    }
}
