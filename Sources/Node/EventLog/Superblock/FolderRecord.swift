import Consensus

/// What the superblock of an open log records about its folder.
struct FolderRecord {
    var superblock: Superblock
    /// Stays open while the log is open, so that recording a vote needs no new descriptor.
    private var file: FileID?
    /// The last frame before this opening of the folder.
    private let opened: UInt64
    /// The earlier openings of the folder.
    private let earlier: [FolderOpening]
    /// See `EventLog.Recovery`.
    var isEndLost: Bool
    var isHardStateLost: Bool
    var isMember: Bool
    var isClusterNew: Bool

    init(_ reading: LogReading) {
        let scan = reading.scan
        superblock =
            reading.superblock.newest
            ?? Superblock(identity: reading.identity, sequence: 0, incarnation: scan.incarnation, durable: scan.sequence)
        // If both copies of the superblock are corrupt, frames may have newer numbers. Neither number may decrease.
        superblock.incarnation = max(superblock.incarnation, scan.incarnation)
        // Without a superblock, the number of openings that wrote no frame is unknown. Other nodes may remember them, so skip
        // ahead far enough that this opening is newer than all of them.
        let unseen: UInt32 = reading.superblock.newest == nil ? 1000 : 0
        superblock.history = superblock.history ?? OpeningHistory(after: superblock.incarnation + unseen)
        isEndLost = scan.isEndLost
        isHardStateLost = scan.isHardStateLost
        isMember = superblock.notes?.isMember ?? false
        isClusterNew = superblock.notes?.isClusterNew ?? false
        opened = scan.sequence
        earlier = FolderOpenings(reading.superblock.newest).earlier(than: scan.sequence)
    }

    /// What the next copy of the superblock says about the log.
    func notes(_ state: LogState, _ segments: SegmentWriter) -> SuperblockNotes {
        SuperblockNotes(
            hardState: state.hardState, last: state.last, base: state.base, firstSegment: segments.firstNumber,
            tailSegment: segments.files.last?.number ?? superblock.notes?.tailSegment ?? 0, tailOffset: segments.tail,
            tailBytes: segments.files.last?.size ?? 0, opened: opened, earlier: earlier,
            isEndLost: isEndLost, isHardStateLost: isHardStateLost, isMember: isMember, isClusterNew: isClusterNew)
    }

    /// Creates the file, with the first copy of the superblock.
    mutating func create(on disk: any Disk, _ notes: SuperblockNotes) throws(DiskError) {
        superblock.sequence += 1
        superblock.notes = notes
        try superblock.create(on: disk)
    }

    mutating func open(on disk: any Disk) throws(DiskError) {
        file = try disk.open(FileNames.superblock, create: false)
    }

    /// Writes the next copy of the superblock. All frames up to `durable` must be durable.
    mutating func store(_ notes: SuperblockNotes, durable: UInt64, on disk: any Disk) throws(DiskError) {
        superblock.sequence += 1
        superblock.durable = durable
        superblock.notes = notes
        guard let file else { fatalError("the log is not open") }
        try superblock.store(in: file, on: disk)
    }

    mutating func close(on disk: any Disk) {
        if let file { disk.close(file) }
        file = nil
    }
}
