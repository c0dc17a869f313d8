/// The bytes of the archive in a backup: an item for each block, and an end that repeats the file's size. See
/// `Docs/Formats/Backup.md`.
package enum BackupArchive {
    /// A length of 0, the size, and the SHA-256.
    package static let endBytes = BackupHeader.lengthBytes + 8 + BackupHeader.trailerBytes
    static let maxItemBytes = 1 + ArchiveBlockHeader.byteCount + Int(ArchiveBlock.maximumBytes)
    static let truncation = EventLogError(.damaged, "the backup is truncated inside its archive, or has bytes after its end")

    /// Turns stored blocks into items. Also returns the position after the last one. Throws `damaged`.
    package static func items(
        for blocks: [UInt8], of kind: ArchiveOptions.Kind
    ) throws(EventLogError) -> (bytes: [UInt8], next: UInt64) {
        var rest = blocks[...]
        var bytes = [UInt8]()
        var next = 0 as UInt64
        while !rest.isEmpty {
            guard let header = rest.withUnsafeBytes({ ArchiveBlockHeader($0) }), header.blockBytes <= rest.count else {
                throw EventLogError(.damaged, "a block of the archive is damaged")
            }
            withUnsafeBytes(of: UInt32(1 + header.blockBytes).littleEndian) { bytes += $0 }
            bytes.append(kind == .events ? 0 : 1)
            bytes += rest.prefix(header.blockBytes)
            rest = rest.dropFirst(header.blockBytes)
            next = header.end
        }
        return (bytes, next)
    }

    /// Nil if the item is not what was written.
    static func block(in item: [UInt8], cluster: UInt64) -> (ArchiveOptions.Kind, ArchiveBlock)? {
        let stored = Array(item.dropFirst())
        guard item[0] <= 1, let header = stored.withUnsafeBytes({ ArchiveBlockHeader($0) }),
            let payload = header.payload(of: stored, cluster: cluster)
        else { return nil }
        let block = ArchiveBlock(first: header.first, count: header.count, time: header.time, payload: payload)
        return (item[0] == 0 ? .events : .finished, block)
    }

    /// The end without its SHA-256, if it begins at this offset.
    static func end(at offset: UInt64) -> [UInt8] {
        [0, 0, 0, 0] + withUnsafeBytes(of: (offset + UInt64(endBytes)).littleEndian) { Array($0) }
    }

    /// Throws `damaged` unless these last `endBytes` fit a file of this size.
    package static func check(end bytes: [UInt8], size: UInt64) throws(EventLogError) {
        guard size >= endBytes, bytes.starts(with: end(at: size - UInt64(endBytes))) else { throw truncation }
    }
}
