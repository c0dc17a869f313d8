/// The file with the two copies of the superblock.
struct SuperblockFile {
    /// The copy with the higher sequence; nil if both are damaged.
    var newest: Superblock?
    /// Both copies are intact, so no newer one was lost.
    var isCertain = false
    /// Set if a copy is intact but this version can't read it. The folder must then stay unchanged.
    var refusal: EventLogError?

    private static let older = EventLogError(
        .older,
        "\(FileNames.superblock) has format 1, from a development build older than any release, and can't be read; "
            + "use that build or an empty data folder, nothing was changed")

    init(on disk: any Disk) throws(DiskError) {
        let file = try disk.open(FileNames.superblock, create: false)
        defer { disk.close(file) }
        self.init(try disk.read(file, at: 0, count: Superblock.fileBytes))
    }

    /// Accepts any bytes.
    init(_ bytes: [UInt8]) {
        var copies: [Superblock] = []
        bytes.withUnsafeBytes { bytes in
            for start in [0, Superblock.slotBytes] where start + Superblock.slotBytes <= bytes.count {
                switch Superblock.read(slot: bytes.part(start..<start + Superblock.slotBytes)) {
                case .whole(let copy): copies.append(copy)
                case .newer(let what): refusal = .newer(what, in: FileNames.superblock)
                case .older: refusal = Self.older
                case .damaged: break
                }
            }
        }
        newest = copies.max { $0.sequence < $1.sequence }
        isCertain = copies.count == 2
    }
}

extension Superblock {
    /// Overwrites the older copy, durably.
    func store(in file: FileID, on disk: any Disk) throws(DiskError) {
        try disk.write(file, at: UInt64(slot * Self.slotBytes), encoded())
        try disk.sync(file)
    }

    /// Creates the file, durably. It gets its final name only when its content is durable.
    func create(on disk: any Disk) throws(DiskError) {
        if try disk.list().contains(FileNames.newSuperblock) { try disk.remove(FileNames.newSuperblock) }
        let file = try disk.open(FileNames.newSuperblock, create: true)
        defer { disk.close(file) }
        var bytes = [UInt8](repeating: 0, count: Self.fileBytes)
        bytes.replaceSubrange(slot * Self.slotBytes..<(slot + 1) * Self.slotBytes, with: encoded())
        try disk.write(file, at: 0, bytes)
        try disk.sync(file)
        try disk.rename(FileNames.newSuperblock, to: FileNames.superblock)
        try disk.syncFolder()
    }
}

extension Disk {
    func write(_ file: FileID, at offset: UInt64, _ bytes: [UInt8]) throws(DiskError) {
        let outcome = bytes.withUnsafeBytes { buffer in
            Result { () throws(DiskError) in try write(file, at: offset, buffer) }
        }
        try outcome.get()
    }
}
