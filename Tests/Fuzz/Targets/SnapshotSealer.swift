import EventLog

/// Corrects the digests of a snapshot file. Written from the descriptions in `EventLog/Snapshots/SnapshotWriter.swift` and
/// `EventLog/Snapshots/SnapshotContents.swift`.
enum SnapshotSealer {
    private static let headBytes = 88
    private static let entryBytes = 20
    private static let tailBytes = 24

    /// The file's name.
    static func name(_ index: UInt64) -> String {
        let text = String(index)
        return "snapshot-" + String(repeating: "0", count: max(0, 8 - text.utf8.count)) + text
    }

    /// The corrected file and the index in its table; nil if the file is too short for a table of the length in its tail.
    static func sealed(_ bytes: [UInt8]) -> (file: [UInt8], index: UInt64)? {
        guard bytes.count >= tailBytes else { return nil }
        var file = bytes
        let tail = file.count - tailBytes
        let chunks = max(0, Int(file.number32(at: tail + 4)) - headBytes) / entryBytes
        let tableBytes = headBytes + chunks * entryBytes
        let table = tail - tableBytes - 4 * chunks
        guard table >= 0 else { return nil }
        var offset = 0
        var total = UInt64(0)
        for chunk in 0..<chunks {
            let entry = table + headBytes + chunk * entryBytes
            let lengthAt = table + tableBytes + 4 * chunk
            // The last chunk gets the remaining bytes.
            if chunk == chunks - 1, offset <= table { file.put(UInt32(table - offset), at: lengthAt) }
            let end = offset + Int(file.number32(at: lengthAt))
            let length = file.number32(at: entry + 16)
            // A compressed chunk keeps its digest.
            if end <= table, end - offset == Int(length) { file.put(Digests.of(file[offset..<end]), at: entry) }
            offset = end
            total = total + UInt64(length)
        }
        file.put(BlockCodec.clusterTag(Digests.cluster), at: table + 8)
        file.put(UInt32(chunks), at: table + 72)
        file.put(total, at: table + 80)
        file.put(UInt32(tableBytes), at: tail + 4)
        file.put(Digests.of(file[table..<tail]), at: tail + 8)
        let index = file[table + 16..<table + 24].reversed().reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        return (file, index)
    }
}
