/// A chunk of a snapshot as it is stored and sent: compressed if that makes it smaller.
enum SnapshotChunk {
    static func stored(_ raw: UnsafeRawBufferPointer) -> [UInt8] {
        Compression.withCompressed(raw, limit: raw.count - 1) { Array($0 ?? raw) }
    }

    /// The chunk before compression; nil if it does not match the table of contents. Accepts any bytes.
    static func raw(_ stored: UnsafeRawBufferPointer, _ chunk: SnapshotContents.Chunk) -> [UInt8]? {
        let count = Int(chunk.length)
        guard count <= SnapshotContents.possibleChunkBytes.upperBound, stored.count <= count else { return nil }
        guard let raw = Compression.restored(stored, count: count) else { return nil }
        return raw.withUnsafeBytes { Hashing.digest($0) } == chunk.digest ? raw : nil
    }
}
