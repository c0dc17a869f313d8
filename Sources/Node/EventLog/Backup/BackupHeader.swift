package import Consensus

/// The start of a backup, which describes the rest. See `Docs/Formats/Backup.md`.
///
///     0   magic "jbak"   24  node         48   commit          168  length of the version   172  version
///     4   format         32  generation   56   base summary    169  length of the name      236  name
///     8   file's size    40  time         112  last summary    170  1 if from a folder      496  digest of all before
///     16  cluster                                              171  1 if format 3 has an archive         492  details lacking
package struct BackupHeader: Sendable, Equatable {
    package static let byteCount = 512
    private static let newestFormat: UInt32 = 3
    /// The size of the SHA-256 that ends the file.
    static let trailerBytes = 32
    /// The size of the length before each item.
    static let lengthBytes = 4
    private static let magic: UInt32 = 0x6b61_626a
    private static let versionOffset = 172
    private static let nameOffset = 236
    private static let digestOffset = 496

    /// The node whose data it is.
    package var identity: LogIdentity
    /// The number that identifies the cluster in blocks.
    package var cluster: UInt64
    package var generation: UInt64
    /// When it was taken, in Unix milliseconds.
    package var time: UInt64
    /// The version of jobboard that wrote it.
    package var version: String
    /// The last entry in its snapshot; `beforeFirst` if it has none.
    package var base: EntrySummary
    package var last: EntrySummary
    /// The last entry that was known to be committed.
    package var commit: LogIndex
    /// It was read from a data folder, so other nodes may have had later entries.
    package var isFromFolder: Bool
    /// The size of the file up to the archive.
    package var fileBytes: UInt64
    package var hasArchive = false
    /// The records of large details follow the snapshot.
    package var hasDetails = false
    /// The number of those that the snapshot names, and the backup lacks. A running node counts only what is still needed.
    package var lackingDetails: UInt32 = 0

    package var format: UInt32 { hasDetails ? 3 : hasArchive ? 2 : 1 }

    package func encoded() -> [UInt8] {
        var all = [UInt8](repeating: 0, count: Self.byteCount)
        all.withUnsafeMutableBytes { bytes in
            bytes.put(Self.magic, at: 0)
            bytes.put(format, at: 4)
            for (slot, number) in [fileBytes, cluster, identity.node, generation, time, commit].enumerated() {
                bytes.put(number, at: 8 + 8 * slot)
            }
            base.write(to: bytes, at: 56)
            last.write(to: bytes, at: 112)
            let version = version.utf8.prefix(Self.nameOffset - Self.versionOffset)
            let name = identity.cluster.utf8
            bytes[168] = UInt8(version.count)
            bytes[169] = UInt8(name.count)
            bytes[170] = isFromFolder ? 1 : 0
            bytes[171] = hasDetails && hasArchive ? 1 : 0
            bytes.put(hasDetails ? lackingDetails : 0, at: 492)
            UnsafeMutableRawBufferPointer(rebasing: bytes[Self.versionOffset...]).copyBytes(from: version)
            UnsafeMutableRawBufferPointer(rebasing: bytes[Self.nameOffset...]).copyBytes(from: name)
            bytes.put(Hashing.digest(bytes.part(0..<Self.digestOffset)), at: Self.digestOffset)
        }
        return all
    }

    /// Reads the header at the start of a file. Accepts any bytes. Throws `damaged` or `newer`.
    package static func read(_ start: some Collection<UInt8>) throws(EventLogError) -> BackupHeader {
        let all = Array(start.prefix(byteCount))
        guard !all.isEmpty else { throw EventLogError(.damaged, "the file is empty") }
        guard zip(all, "jbak".utf8).allSatisfy(==) else {
            let isCompressed = [[0x1f, 0x8b], [0x28, 0xb5], [0xfd, 0x37]].contains(Array(all.prefix(2)))
            throw EventLogError(.damaged, "not a jobboard backup" + (isCompressed ? "; decompress it first" : ""))
        }
        guard all.count == byteCount else { throw EventLogError(.damaged, "the backup is truncated inside its header") }
        let (isIntact, format) = all.withUnsafeBytes {
            (Hashing.digest($0.part(0..<digestOffset)) == $0.digest(at: digestOffset), $0.integer(at: 4, as: UInt32.self))
        }
        guard isIntact else { throw EventLogError(.damaged, "the backup's header does not match its digest") }
        guard format <= newestFormat else {
            throw EventLogError(.newer, "the backup has format \(format), which needs a newer version of jobboard")
        }
        guard let header = all.withUnsafeBytes(decode), header.encoded() == all else {
            throw EventLogError(.damaged, "the backup's header is invalid")
        }
        return header
    }

    private static func decode(_ bytes: UnsafeRawBufferPointer) -> BackupHeader? {
        func text(_ offset: Int, _ count: UInt8) -> String? {
            String(validating: bytes.part(offset..<offset + Int(count)), as: UTF8.self)
        }
        guard let base = EntrySummary(bytes, at: 56), let last = EntrySummary(bytes, at: 112),
            let version = text(versionOffset, bytes[168]), let name = text(nameOffset, bytes[169])
        else { return nil }
        let format = bytes.integer(at: 4, as: UInt32.self)
        let header = BackupHeader(
            identity: LogIdentity(cluster: name, node: bytes.integer(at: 24)), cluster: bytes.integer(at: 16),
            generation: bytes.integer(at: 32), time: bytes.integer(at: 40), version: version, base: base, last: last,
            commit: bytes.integer(at: 48), isFromFolder: bytes[170] == 1, fileBytes: bytes.integer(at: 8),
            hasArchive: format == 2 || bytes[171] == 1, hasDetails: format == 3,
            lackingDetails: bytes.integer(at: 492))
        let numbers = [header.time, base.time, last.time, last.index, last.term, header.fileBytes]
        guard numbers.allSatisfy({ $0 < 1 << 61 }), base.index <= header.commit, header.commit <= last.index,
            base.index > 0 || base == .beforeFirst && !header.hasDetails,
            header.fileBytes >= UInt64(byteCount + trailerBytes)
        else { return nil }
        return header
    }

    /// Throws `damaged` unless the file has the size that the header gives, or more for an archive.
    package func check(size: UInt64) throws(EventLogError) {
        guard hasArchive ? size < fileBytes : size != fileBytes else { return }
        throw EventLogError(
            .damaged,
            size < fileBytes
                ? "the backup is truncated: it has \(size) of \(hasArchive ? "more than " : "")\(fileBytes) bytes"
                : "the file continues after the end of the backup, at byte \(fileBytes)")
    }
}
