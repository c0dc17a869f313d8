package import Consensus

/// A snapshot's table of contents. Its digest identifies the snapshot. It depends only on the state, not on the compression, so
/// all nodes get the same digest for the same state.
///
///     0   magic "snap"   16  last entry                         80  bytes of all chunks
///     4   format         72  chunks                             88  for each chunk its digest (16) and length (4)
///     8   cluster        76  bytes of each chunk but the last
package struct SnapshotContents: Sendable, Equatable {
    package struct Chunk: Sendable, Equatable {
        /// The digest of the bytes before compression.
        package var digest: Digest
        /// The length before compression, in bytes.
        package var length: UInt32
    }

    package static let usualChunkBytes = 256 << 10
    package static let possibleChunkBytes = 256...1 << 20
    private static let magic: UInt32 = 0x7061_6e73
    private static let format: UInt32 = 1
    private static let headBytes = 88
    private static let chunkEntryBytes = 20

    package let cluster: UInt64
    /// The last entry that is applied in the snapshot.
    package let last: EntrySummary
    /// The length of every chunk but the last, in bytes before compression.
    package let chunkBytes: Int
    package let chunks: [Chunk]

    package var byteCount: UInt64 { chunks.reduce(0) { $0 + UInt64($1.length) } }

    package var reference: SnapshotReference {
        SnapshotReference(last: last, digest: encoded().withUnsafeBytes { Hashing.digest($0) })
    }

    package init(cluster: UInt64, last: EntrySummary, chunkBytes: Int, chunks: [Chunk]) {
        invariant(Self.possibleChunkBytes.contains(chunkBytes), "chunks of \(chunkBytes) bytes")
        self.cluster = cluster
        self.last = last
        self.chunkBytes = chunkBytes
        self.chunks = chunks
    }

    /// The number of chunks in a table of this length; nil if the length is invalid.
    static func chunkCount(tableBytes: Int) -> Int? {
        let entries = tableBytes - headBytes
        return entries >= 0 && entries % chunkEntryBytes == 0 ? entries / chunkEntryBytes : nil
    }

    package func encoded() -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: Self.headBytes + chunks.count * Self.chunkEntryBytes)
        bytes.withUnsafeMutableBytes { bytes in
            bytes.put(Self.magic, at: 0)
            bytes.put(Self.format, at: 4)
            bytes.put(cluster, at: 8)
            last.write(to: bytes, at: 16)
            bytes.put(UInt32(chunks.count), at: 72)
            bytes.put(UInt32(chunkBytes), at: 76)
            bytes.put(byteCount, at: 80)
            for (slot, chunk) in chunks.enumerated() {
                bytes.put(chunk.digest, at: Self.headBytes + slot * Self.chunkEntryBytes)
                bytes.put(chunk.length, at: Self.headBytes + slot * Self.chunkEntryBytes + 16)
            }
        }
        return bytes
    }

    /// The format of a table, if this version does not know it; nil for known formats and for other bytes.
    static func newerFormat(_ encoded: some Collection<UInt8>) -> UInt32? {
        Array(encoded.prefix(8)).withUnsafeBytes { bytes -> UInt32? in
            guard bytes.count == 8, bytes.integer(at: 0) == magic, bytes.integer(at: 4) != format else { return nil }
            return bytes.integer(at: 4)
        }
    }

    /// Nil if the bytes are not a valid table. Accepts any bytes.
    package init?(_ encoded: [UInt8]) {
        let found: SnapshotContents? = encoded.withUnsafeBytes { bytes in
            guard bytes.count >= Self.headBytes, bytes.integer(at: 0) == Self.magic, bytes.integer(at: 4) == Self.format else {
                return nil
            }
            let count = Int(bytes.integer(at: 72, as: UInt32.self))
            guard bytes.count == Self.headBytes + count * Self.chunkEntryBytes, let last = EntrySummary(bytes, at: 16) else {
                return nil
            }
            let chunks = (0..<count).map { slot in
                let offset = Self.headBytes + slot * Self.chunkEntryBytes
                return Chunk(digest: bytes.digest(at: offset), length: bytes.integer(at: offset + 16))
            }
            let chunkBytes = Int(bytes.integer(at: 76, as: UInt32.self))
            guard Self.possibleChunkBytes.contains(chunkBytes) else { return nil }
            let contents = SnapshotContents(
                cluster: bytes.integer(at: 8), last: last, chunkBytes: chunkBytes, chunks: chunks)
            // All chunks but the last have the same length, so a chunk's offset follows from its number.
            let wellFormed = chunks.enumerated().allSatisfy { slot, chunk in
                slot == count - 1 ? (1...chunkBytes).contains(Int(chunk.length)) : Int(chunk.length) == chunkBytes
            }
            guard wellFormed, contents.byteCount == bytes.integer(at: 80) else { return nil }
            return contents
        }
        guard let found, found.encoded() == encoded else { return nil }
        self = found
    }
}
