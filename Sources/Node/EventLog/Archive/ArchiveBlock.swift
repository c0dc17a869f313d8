import Consensus

/// The records of consecutive positions, as one unit of an archive file. `ArchiveFiles` doesn't decode them.
package struct ArchiveBlock: Sendable, Equatable {
    /// No block is larger. An event has at most some 20 KiB, and a block a few hundred events.
    package static let maximumBytes: UInt32 = 16 << 20

    /// The position of the first event.
    package var first: UInt64
    /// The number of events.
    package var count: UInt32
    /// The time of the first event, in milliseconds since the Unix epoch.
    package var time: UInt64
    package var payload: [UInt8]
    /// The payload holds more than `count` positions; the others are no longer valid.
    package internal(set) var isCut = false
    /// Parts of the payload are compressed already, so only their copies are worth looking for. This is not stored.
    package var hasCompressedParts = false

    package init(first: UInt64, count: UInt32, time: UInt64, payload: [UInt8]) {
        self.first = first
        self.count = count
        self.time = time
        self.payload = payload
    }

    /// The position after the last event.
    package var end: UInt64 { first + UInt64(count) }
    package var positions: Range<UInt64> { first..<end }

    /// The block as it is stored: a header, and the payload, compressed if that makes it smaller.
    func stored(cluster: UInt64, checksum: ArchiveBlockHeader.Checksum) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: ArchiveBlockHeader.byteCount + payload.count) { buffer, initialized in
            let block = UnsafeMutableRawBufferPointer(buffer)
            let body = UnsafeMutableRawBufferPointer(rebasing: block[ArchiveBlockHeader.byteCount...])
            let size = payload.withUnsafeBytes { Compression.store($0, in: body, isHasty: hasCompressedParts) }
            let header = ArchiveBlockHeader(
                checksum: checksum, storedBytes: UInt32(size), rawBytes: UInt32(payload.count), count: count, first: first,
                time: time)
            header.write(to: UnsafeMutableRawBufferPointer(rebasing: block[..<header.blockBytes]), cluster: cluster)
            initialized = header.blockBytes
        }
    }
}

/// What precedes each block in an archive file:
///
///     0  magic   4  bytes stored   8  bytes before compression   12  number of events   16  first position
///     24  time of the first event   32  checksum of the 32 bytes before, the cluster, and the stored bytes
struct ArchiveBlockHeader: Equatable {
    /// The raw value is the magic.
    enum Checksum: UInt32 {
        /// "evtb", which every version reads.
        case sha256 = 0x6274_7665
        /// "evtx", for a node's own files from format 6 on.
        case xxh64 = 0x7874_7665
    }

    static let byteCount = 48
    private static let checksumOffset = 32

    var checksum: Checksum
    var storedBytes: UInt32
    var rawBytes: UInt32
    var count: UInt32
    var first: UInt64
    var time: UInt64

    init(checksum: Checksum, storedBytes: UInt32, rawBytes: UInt32, count: UInt32, first: UInt64, time: UInt64) {
        self.checksum = checksum
        self.storedBytes = storedBytes
        self.rawBytes = rawBytes
        self.count = count
        self.first = first
        self.time = time
    }

    /// Nil if these bytes can't be a header. Only `payload` finds out whether they are the ones that were written.
    init?(_ bytes: UnsafeRawBufferPointer) {
        guard bytes.count >= Self.byteCount, let checksum = Checksum(rawValue: bytes.integer(at: 0)) else { return nil }
        self.checksum = checksum
        storedBytes = bytes.integer(at: 4)
        rawBytes = bytes.integer(at: 8)
        count = bytes.integer(at: 12)
        first = bytes.integer(at: 16)
        time = bytes.integer(at: 24)
        guard storedBytes > 0, storedBytes <= rawBytes, rawBytes <= ArchiveBlock.maximumBytes, count > 0 else { return nil }
        guard first > 0, first < 1 << 62, time <= ArchiveOptions.latestTime else { return nil }
    }

    var end: UInt64 { first + UInt64(count) }
    /// The size of the whole block.
    var blockBytes: Int { Self.byteCount + Int(storedBytes) }

    /// Writes the header before the stored bytes that follow it in `block`.
    fileprivate func write(to block: UnsafeMutableRawBufferPointer, cluster: UInt64) {
        block.put(checksum.rawValue, at: 0)
        block.put(storedBytes, at: 4)
        block.put(rawBytes, at: 8)
        block.put(count, at: 12)
        block.put(first, at: 16)
        block.put(time, at: 24)
        block.put(sum(of: UnsafeRawBufferPointer(block), cluster: cluster), at: Self.checksumOffset)
    }

    /// The payload of a whole block; nil if anything in the block is not what was written.
    func payload(of block: [UInt8], cluster: UInt64) -> [UInt8]? {
        block.withUnsafeBytes { bytes -> [UInt8]? in
            guard bytes.count == blockBytes, ArchiveBlockHeader(bytes) == self,
                bytes.digest(at: Self.checksumOffset) == sum(of: bytes, cluster: cluster)
            else { return nil }
            return Compression.restored(bytes.part(Self.byteCount..<bytes.count), count: Int(rawBytes))
        }
    }

    /// A stored block with this checksum. Precondition: it was checked, since the new checksum would cover up any damage.
    static func converting(_ block: [UInt8], to checksum: Checksum, cluster: UInt64) -> [UInt8] {
        guard var header = block.withUnsafeBytes({ ArchiveBlockHeader($0) }), header.checksum != checksum else { return block }
        var block = block
        header.checksum = checksum
        block.withUnsafeMutableBytes { header.write(to: $0, cluster: cluster) }
        return block
    }

    private func sum(of block: UnsafeRawBufferPointer, cluster: UInt64) -> Digest {
        let fields = block.part(0..<Self.checksumOffset)
        let stored = block.part(Self.byteCount..<block.count)
        switch checksum {
        case .sha256:
            var head = [UInt8](fields)
            withUnsafeBytes(of: cluster.littleEndian) { head.append(contentsOf: $0) }
            return head.withUnsafeBytes { Hashing.digest($0, stored) }
        case .xxh64:
            let ofFields = XXH64.checksum(fields, seed: cluster)
            // A digest is stored big-endian, and these numbers little-endian like all others.
            return Digest(high: ofFields.byteSwapped, low: XXH64.checksum(stored, seed: ofFields).byteSwapped)
        }
    }
}
