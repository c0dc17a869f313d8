/// An archive file that is written under a draft's name, and gets its own once it is durable.
final class ArchiveSegmentWriter {
    private let disk: any Disk
    private let draft: String
    private var file: FileID?
    private(set) var segment: ArchiveSegment

    init(on disk: any Disk, draft: String, first: UInt64, time: UInt64, header: [UInt8]) throws(DiskError) {
        try? disk.remove(draft)
        self.disk = disk
        self.draft = draft
        segment = ArchiveSegment(first: first, time: time, bytes: 0)
        file = try disk.open(draft, create: true)
        try append(header, end: first)
    }

    deinit {
        guard let file else { return }
        disk.close(file)
        try? disk.remove(draft)
    }

    /// `end`: the position after the block.
    func append(_ stored: [UInt8], end: UInt64) throws(DiskError) {
        guard let file else { preconditionFailure("the file is complete") }
        try disk.write(file, at: segment.bytes, stored)
        segment.bytes = segment.bytes + UInt64(stored.count)
        segment.end = end
    }

    /// Syncs the file, which then takes no more blocks. Unless it is renamed, the next process removes it.
    func complete() throws(DiskError) {
        guard let file else { return }
        try disk.sync(file)
        disk.close(file)
        self.file = nil
    }
}
