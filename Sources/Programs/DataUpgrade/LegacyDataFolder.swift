import Consensus
package import EventLog
import WireFormat

/// Recognises data folders of release 8e58e42, which this version must neither read nor change.
///
/// Their format numbers are those of 0.1.0, and 0.1.0 rewrites their superblock when it tries to open them, so only the content
/// tells them apart. Only content with a valid digest counts, so damage can't make another folder look old.
package enum LegacyDataFolder {
    private static let framePrefixBytes = 56
    private static let frameMagic: UInt32 = 0x656d_7266
    private static let blockFrame: UInt8 = 4
    private static let snapshotMagic: UInt32 = 0x706e_736a
    private static let pageBytes: UInt64 = 4096
    /// A segment is taken to end after this many pages without a frame.
    private static let maxEmptyPages = 64

    /// The newest readable snapshot decides; without one, the first commands in the log.
    package static func isLegacy(_ disk: any Disk) -> Bool {
        let segments = ((try? disk.list()) ?? []).filter { $0.hasPrefix("segment-") }.sorted()
        let clusters = clusterTags(on: disk, firstSegment: segments.first)
        for cluster in clusters {
            let store = SnapshotStore(on: disk, cluster: cluster, chunkBytes: SnapshotContents.usualChunkBytes)
            for index in (try? store.indexes()) ?? [] {
                if let verdict = isLegacy(snapshot: index, in: store) { return verdict }
            }
        }
        for segment in segments {
            if let verdict = try? isLegacy(segment: segment, on: disk, clusters: clusters) { return verdict }
        }
        return false
    }

    /// The cluster's tag in each copy of the superblock and in the first frame. They are read unverified, since this version
    /// rejects superblocks with more than 96 openings. A wrong tag matches no block and no snapshot.
    private static func clusterTags(on disk: any Disk, firstSegment: String?) -> Set<UInt64> {
        let sources: [(name: String?, offset: UInt64)] = [("superblock", 16), ("superblock", pageBytes + 16), (firstSegment, 72)]
        return Set(
            sources.compactMap { source -> UInt64? in
                guard let name = source.name, let file = try? disk.open(name, create: false) else { return nil }
                defer { disk.close(file) }
                return (try? disk.read(file, at: source.offset, count: 8)).flatMap { parse($0) { try $0.u64() } }
            })
    }

    /// In 8e58e42 the first record of a snapshot ends after the last session. Nil if the snapshot can't be read.
    private static func isLegacy(snapshot index: LogIndex, in store: SnapshotStore) -> Bool? {
        guard let file = try? store.open(index) else { return nil }
        defer { file.close() }
        guard !file.contents.chunks.isEmpty, let chunk = try? file.chunk(0) else { return nil }
        return parse(chunk) { reader in
            guard try reader.u32() == snapshotMagic, try reader.u32() == 1 else { return false }
            let length = Int(try reader.u32())
            var record = ByteReader(try reader.view(length))
            guard try record.u8() == 0 else { return false }
            // The index, the time, and the last position, fence and session.
            for _ in 0..<5 { _ = try record.varint() }
            return record.remaining == 0
        }
    }

    /// Reads frames until a block decides. Nil if none does.
    private static func isLegacy(segment name: String, on disk: any Disk, clusters: Set<UInt64>) throws -> Bool? {
        let file = try disk.open(name, create: false)
        defer { disk.close(file) }
        let size = try disk.size(file)
        var offset: UInt64 = 0
        var emptyPages = 0
        while offset < size, emptyPages < maxEmptyPages {
            let start = offset + UInt64(framePrefixBytes)
            guard let frame = frame(try disk.read(file, at: offset, count: framePrefixBytes)) else {
                // Padding or damage. Every batch of frames starts on a new page.
                offset += pageBytes - offset % pageBytes
                emptyPages += 1
                continue
            }
            offset = start + UInt64(frame.length)
            emptyPages = 0
            guard frame.kind == blockFrame, offset <= size else { continue }
            let block = try disk.read(file, at: start, count: frame.length)
            for cluster in clusters {
                if let entry = try? BlockCodec.parse(block, cluster: cluster), let verdict = isLegacy(entry) { return verdict }
            }
        }
        return nil
    }

    /// The kind and payload length in a frame's prefix, unverified.
    private static func frame(_ prefix: [UInt8]) -> (kind: UInt8, length: Int)? {
        let fields = parse(prefix) { reader in (magic: try reader.u32(), kind: try reader.u32(), length: Int(try reader.u32())) }
        guard let fields, fields.magic == frameMagic, fields.length <= BlockCodec.headerBytes + BlockCodec.maxPayloadBytes else {
            return nil
        }
        return (UInt8(truncatingIfNeeded: fields.kind), fields.length)
    }

    /// False for commands that this version can decode, true for a session that 8e58e42 opened, and otherwise nil.
    private static func isLegacy(_ entry: Entry) -> Bool? {
        guard entry.kind == .commands, let payload = try? BlockCodec.payload(of: entry) else { return nil }
        let commands = payload.withUnsafeBytes { try? CommandCodec.decode($0, count: Int(entry.commandCount)) }
        guard commands == nil else { return false }
        // The tag, three session numbers of zero and the time to live: no flags and no key.
        let ttl = parse(payload) { reader -> UInt64 in try reader.raw(4) == [1, 0, 0, 0] ? reader.varint() : 0 }
        return (1000...3_600_000).contains(ttl ?? 0) ? true : nil
    }

    private static func parse<Value>(_ bytes: [UInt8], _ body: (inout ByteReader) throws -> Value) -> Value? {
        bytes.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            return try? body(&reader)
        }
    }
}
