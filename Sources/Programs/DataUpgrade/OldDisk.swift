import Crypto
import EventLog

/// Shows a folder of 8e58e42 to today's log, for reading only.
///
/// Its superblock remembered 128 earlier openings where there is now room for 96, so the oldest are hidden. Frames from before
/// the remembered openings are still accepted.
final class OldDisk: Disk {
    private static let copyBytes = 4096
    private static let countOffset = 488
    private static let openingBytes = 16
    private static let maxOpenings = 96

    private let disk: any Disk
    private var superblock: FileID?

    init(_ disk: any Disk) { self.disk = disk }

    func open(_ name: String, create: Bool) throws(DiskError) -> FileID {
        let file = try disk.open(name, create: false)
        if name == "superblock" { superblock = file }
        return file
    }

    func close(_ file: FileID) {
        if file == superblock { superblock = nil }
        disk.close(file)
    }

    func read(_ file: FileID, at offset: UInt64, count: Int) throws(DiskError) -> [UInt8] {
        let bytes = try disk.read(file, at: offset, count: count)
        guard file == superblock, offset == 0 else { return bytes }
        return stride(from: 0, to: bytes.count, by: Self.copyBytes).flatMap {
            Self.shortened(Array(bytes[$0...].prefix(Self.copyBytes)))
        }
    }

    private static func shortened(_ copy: [UInt8]) -> [UInt8] {
        func digest(_ bytes: some Collection<UInt8>) -> [UInt8] { Array(SHA256.hash(data: Array(bytes)).prefix(16)) }
        guard copy.count == copyBytes, case let extra = Int(copy[countOffset]) - maxOpenings, (1...32).contains(extra),
            digest(copy.dropLast(16)) == Array(copy.suffix(16))
        else { return copy }
        var body = Array(copy.dropLast(16))
        body[countOffset] = UInt8(maxOpenings)
        body.removeSubrange(countOffset + 8..<countOffset + 8 + extra * openingBytes)
        body += repeatElement(0, count: extra * openingBytes)
        return body + digest(body)
    }

    var isInPlace: Bool { disk.isInPlace }
    func list() throws(DiskError) -> [String] { try disk.list() }
    func refresh(_ file: FileID) throws(DiskError) { try disk.refresh(file) }
    func size(_ file: FileID) throws(DiskError) -> UInt64 { try disk.size(file) }
    func freeSpace() throws(DiskError) -> UInt64 { try disk.freeSpace() }

    private static let readOnly = DiskError(.denied, "a folder of 8e58e42 is never changed")
    func write(_ file: FileID, at offset: UInt64, _ bytes: UnsafeRawBufferPointer) throws(DiskError) { throw Self.readOnly }
    func sync(_ file: FileID) throws(DiskError) { throw Self.readOnly }
    func rename(_ name: String, to newName: String) throws(DiskError) { throw Self.readOnly }
    func remove(_ name: String) throws(DiskError) { throw Self.readOnly }
    func syncFolder() throws(DiskError) { throw Self.readOnly }
}
