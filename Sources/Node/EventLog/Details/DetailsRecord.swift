package import Consensus

/// One job's details, compressed on their own. The bytes belong to no file or cluster, so they can be copied as they are.
///
///     0  checksum of all that follows   8  key   16  length of the details   20  bytes stored   24  checksum of the details
///     32  the stored bytes
package struct DetailsRecord: Sendable, Equatable {
    static let headerBytes = 32
    /// No details are longer.
    static let maximumLength = 16 << 20

    package let reference: DetailsReference
    /// They match their checksum.
    package let bytes: [UInt8]

    package init(key: UInt64, details: [UInt8]) { self.init(LargeDetails(key: key, bytes: details)) }

    /// Compresses the details if that saves more than an eighth.
    package init(_ large: LargeDetails) {
        let reference = large.reference
        let details = large.bytes
        invariant((1...Self.maximumLength).contains(details.count), "details of \(details.count) bytes at position \(large.key)")
        self.reference = reference
        bytes = details.withUnsafeBytes { raw in
            Compression.withCompressed(raw, limit: raw.count - raw.count / 8 - 1) { Self.encoded(reference, stored: $0 ?? raw) }
        }
    }

    /// Nil unless the bytes are exactly one intact record. Accepts any bytes, and decompresses nothing.
    package init?(checking bytes: UnsafeRawBufferPointer) {
        guard let reference = Self.reference(checking: bytes) else { return nil }
        self.reference = reference
        self.bytes = Array(bytes)
    }

    /// The details that `reference` names; nil if the record was made with other bytes.
    package func details() -> [UInt8]? { bytes.withUnsafeBytes { Self.restored(reference, from: $0) } }

    /// The same for bytes that are yet to be checked, without a copy of the record. `asStored`: without decompressing them.
    static func details(_ reference: DetailsReference, checking bytes: UnsafeRawBufferPointer, asStored: Bool) -> [UInt8]? {
        guard Self.reference(checking: bytes) == reference else { return nil }
        return asStored ? Array(bytes.part(headerBytes..<bytes.count)) : restored(reference, from: bytes)
    }

    private static func reference(checking bytes: UnsafeRawBufferPointer) -> DetailsReference? {
        guard size(startingWith: bytes) == bytes.count, bytes.integer(at: 0) == XXH64.checksum(bytes.part(8..<bytes.count))
        else { return nil }
        return DetailsReference(key: bytes.integer(at: 8), length: bytes.integer(at: 16), checksum: bytes.integer(at: 24))
    }

    private static func restored(_ reference: DetailsReference, from record: UnsafeRawBufferPointer) -> [UInt8]? {
        let details = Compression.restored(record.part(headerBytes..<record.count), count: Int(reference.length))
        return details.flatMap { XXH64.checksum($0) == reference.checksum ? $0 : nil }
    }

    /// The size of the record that begins with these bytes; nil if none can.
    static func size(startingWith bytes: UnsafeRawBufferPointer) -> Int? {
        guard bytes.count >= headerBytes else { return nil }
        let length: UInt32 = bytes.integer(at: 16)
        let stored: UInt32 = bytes.integer(at: 20)
        return stored > 0 && stored <= length && length <= maximumLength ? headerBytes + Int(stored) : nil
    }

    private static func encoded(_ reference: DetailsReference, stored: UnsafeRawBufferPointer) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: headerBytes + stored.count) { buffer, initialized in
            let record = UnsafeMutableRawBufferPointer(buffer)
            record.put(reference.key, at: 8)
            record.put(reference.length, at: 16)
            record.put(UInt32(stored.count), at: 20)
            record.put(reference.checksum, at: 24)
            UnsafeMutableRawBufferPointer(rebasing: record[headerBytes...]).copyMemory(from: stored)
            initialized = headerBytes + stored.count
            record.put(XXH64.checksum(record.part(8..<initialized)), at: 0)
        }
    }
}
