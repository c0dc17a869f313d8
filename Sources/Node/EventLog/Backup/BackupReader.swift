package import Consensus
import Crypto

/// Reads a backup from pieces that can be cut anywhere, and verifies every part before it returns it.
///
/// Accepts any bytes: invalid ones throw `damaged` or `newer`, after which the reader must not be used. It holds one item at a
/// time.
package struct BackupReader: Sendable {
    package enum Part: Sendable {
        /// The next bytes of the snapshot's state.
        case state([UInt8])
        /// The next record of the large details that the snapshot names, in the order of their keys.
        case details(DetailsRecord)
        /// The next entry after the snapshot.
        case entry(Entry)
        /// The next block of a part of the archive. They follow the last entry.
        case archived(ArchiveOptions.Kind, ArchiveBlock)
    }

    /// The table of a snapshot of 800 GiB is no larger than the largest block.
    private static let maxItemBytes = BlockCodec.headerBytes + BlockCodec.maxPayloadBytes

    /// Nil until its bytes have arrived.
    package private(set) var header: BackupHeader?
    private var buffer: [UInt8] = []
    /// How much of the buffer was read, and the same in the file.
    private var start = 0
    private var offset = 0 as UInt64
    private var hash = SHA256()
    /// The snapshot's table, and how many of its chunks were read.
    private var contents: SnapshotContents?
    private var chunks = 0
    /// The key of the last record of details; nil after the last one.
    private var lastKey: UInt64? = 0
    /// The last entry so far.
    private var tip = EntrySummary.beforeFirst
    /// The position after the last block of each part; nil until the entries have ended.
    private var archiveEnds: [ArchiveOptions.Kind: UInt64]?
    private var digest: [UInt8]?

    package init() {}

    /// The number of bytes that were added.
    package var byteCount: UInt64 { offset + UInt64(available) }

    private var available: Int { buffer.count - start }

    /// Call `next` until it returns nil before adding more.
    package mutating func add(_ piece: [UInt8]) {
        buffer.removeFirst(start)
        start = 0
        buffer += piece
    }

    /// The next part; nil if that needs more bytes, or at the end.
    package mutating func next() throws(EventLogError) -> Part? {
        if header == nil, available >= BackupHeader.byteCount {
            header = try BackupHeader.read(take(BackupHeader.byteCount))
            tip = header?.base ?? tip
        }
        guard let header else { return nil }
        if byteCount > header.fileBytes { try header.check(size: byteCount) }
        if archiveEnds != nil { return try nextArchived(of: header) }
        if header.base.index > 0, contents == nil {
            guard let table = try item(of: header) else { return nil }
            guard let found = SnapshotContents(table), found.last == header.base, found.cluster == header.cluster else {
                throw damaged("the snapshot's table of contents is invalid")
            }
            contents = found
        }
        if let chunk = contents?.chunks.dropFirst(chunks).first {
            guard let stored = try item(of: header) else { return nil }
            guard let raw = stored.withUnsafeBytes({ SnapshotChunk.raw($0, chunk) }) else {
                throw damaged("chunk \(chunks) of the snapshot does not match its digest")
            }
            chunks += 1
            return .state(raw)
        }
        if header.hasDetails, let last = lastKey {
            guard let bytes = try item(of: header) else { return nil }
            if !bytes.isEmpty { return .details(try record(in: bytes, after: last)) }
            lastKey = nil
        }
        if tip.index < header.last.index { return try nextEntry(of: header).map { .entry($0) } }
        if digest == nil { try readTrailer(of: header) }
        return archiveEnds == nil ? nil : try nextArchived(of: header)
    }

    /// To be called at the end of the file. Returns the header, and the SHA-256 that identifies the backup.
    package func finish() throws(EventLogError) -> (header: BackupHeader, digest: [UInt8]) {
        let header = if let header { header } else { try BackupHeader.read(buffer) }
        try header.check(size: byteCount)
        if archiveEnds != nil, digest == nil { throw BackupArchive.truncation }
        guard let digest else { throw damaged("it ends before its last entry") }
        return (header, digest)
    }

    private mutating func record(in bytes: [UInt8], after key: UInt64) throws(EventLogError) -> DetailsRecord {
        guard let record = bytes.withUnsafeBytes(DetailsRecord.init(checking:)), record.reference.key > key else {
            throw damaged("a record of details does not match its checksum, or is out of order")
        }
        lastKey = record.reference.key
        return record
    }

    private mutating func nextEntry(of header: BackupHeader) throws(EventLogError) -> Entry? {
        guard let block = try item(of: header) else { return nil }
        let entry: Entry
        do {
            entry = try BlockCodec.parse(block, cluster: header.cluster)
        } catch {
            if let what = block.withUnsafeBytes(NewerFormat.inBlockHeader) { throw .newer(what, in: "the backup") }
            throw damaged("entry \(tip.index + 1): \(error)")
        }
        guard entry.index == tip.index + 1, entry.parent == tip.digest, entry.time <= header.last.time else {
            throw damaged("entry \(entry.index) does not follow entry \(tip.index)")
        }
        tip = entry.summary
        return entry
    }

    private mutating func readTrailer(of header: BackupHeader) throws(EventLogError) {
        guard tip == header.last, offset + UInt64(BackupHeader.trailerBytes) == header.fileBytes else {
            throw damaged("its last entry is not the one in its header")
        }
        guard available >= BackupHeader.trailerBytes else { return }
        let expected = try takeDigest()
        if header.hasArchive { archiveEnds = [:] } else { digest = expected }
    }

    private mutating func takeDigest() throws(EventLogError) -> [UInt8] {
        let expected = Array(hash.finalize())
        guard take(BackupHeader.trailerBytes) == expected else { throw damaged("the file does not match its SHA-256") }
        return expected
    }

    /// The bytes that end a backup after its archive. Precondition: `next` has returned all that was added.
    package var ending: [UInt8] {
        var bytes = BackupArchive.end(at: offset)
        var hash = hash
        bytes.withUnsafeBytes { hash.update(bufferPointer: $0) }
        bytes += hash.finalize()
        return bytes
    }

    private mutating func nextArchived(of header: BackupHeader) throws(EventLogError) -> Part? {
        guard digest == nil || available == 0 else { throw damaged("the file continues after the end of the backup") }
        // Every item is longer than the end.
        guard available >= BackupArchive.endBytes else { return nil }
        let length = Int(buffer.withUnsafeBytes { $0.integer(at: start, as: UInt32.self) })
        guard length > 0 else {
            let expected = BackupArchive.end(at: offset)
            guard take(expected.count) == expected else { throw damaged("its size is not the one at its end") }
            digest = try takeDigest()
            return try nextArchived(of: header)
        }
        guard length <= BackupArchive.maxItemBytes else { throw damaged("an item's length is invalid") }
        guard available >= BackupHeader.lengthBytes + length else { return nil }
        _ = take(BackupHeader.lengthBytes)
        guard let (kind, block) = BackupArchive.block(in: take(length), cluster: header.cluster),
            block.first >= archiveEnds?[kind] ?? 0
        else { throw damaged("a block of the archive does not match its digest, or is out of order") }
        archiveEnds?[kind] = block.end
        return .archived(kind, block)
    }

    /// The next item; nil until all of it has arrived.
    private mutating func item(of header: BackupHeader) throws(EventLogError) -> [UInt8]? {
        guard available >= BackupHeader.lengthBytes else { return nil }
        let length = Int(buffer.withUnsafeBytes { $0.integer(at: start, as: UInt32.self) })
        let end = offset + UInt64(BackupHeader.lengthBytes + length + BackupHeader.trailerBytes)
        guard length <= Self.maxItemBytes, end <= header.fileBytes else { throw damaged("an item's length is invalid") }
        guard available >= BackupHeader.lengthBytes + length else { return nil }
        _ = take(BackupHeader.lengthBytes)
        return take(length)
    }

    private mutating func take(_ count: Int) -> [UInt8] {
        let bytes = Array(buffer[start..<start + count])
        bytes.withUnsafeBytes { hash.update(bufferPointer: $0) }
        start += count
        offset += UInt64(count)
        return bytes
    }

    private func damaged(_ cause: String) -> EventLogError {
        EventLogError(.damaged, "the backup is damaged near byte \(offset): \(cause)")
    }
}
