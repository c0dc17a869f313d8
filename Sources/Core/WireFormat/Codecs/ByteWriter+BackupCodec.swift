import BoardRules

extension ByteWriter {
    mutating func backupStep(_ step: BackupStep) {
        switch step {
        case .start(let id, let index, let fromOldest, let withArchive):
            u8(BackupTag.start.rawValue)
            u64(id)
            varint(flag(fromOldest, 0) | flag(withArchive, 1))
            varint(index)
        case .read(let id, let offset, let maxBytes):
            u8(BackupTag.read.rawValue)
            u64(id)
            varint(offset)
            varint(UInt64(maxBytes))
        case .close(let id):
            u8(BackupTag.close.rawValue)
            u64(id)
        case .stored: u8(BackupTag.stored.rawValue)
        case .archive(let part, let range):
            u8(BackupTag.archive.rawValue)
            u8(part.rawValue)
            positions(range)
        }
    }
}

extension ByteReader {
    mutating func backupStep() throws(WireError) -> BackupStep {
        switch try tag("backup step") as BackupTag {
        case .start:
            let id = try u64()
            let flags = try flags(known: 0b11)
            return .start(id: id, covering: try varint(), fromOldest: flags.has(0), withArchive: flags.has(1))
        case .read: return .read(id: try u64(), offset: try varint(), maxBytes: try varint32())
        case .close: return .close(id: try u64())
        case .stored: return .stored
        case .archive: return .archive(try archivePart(), try positions())
        }
    }
}

private enum BackupTag: UInt8 {
    case start = 1
    case read = 2
    case close = 3
    case stored = 4
    case archive = 5
}
