/// The log's files, by name.
struct LogFolder {
    var hasSuperblock = false
    /// In ascending order.
    var segments: [UInt64] = []
    /// In ascending order.
    var patches: [UInt64] = []
    /// In order of name.
    var spares: [String] = []
    /// Files that were not completed.
    var leftovers: [String] = []
    /// The latest one that has a file; 0 for none.
    var generation: UInt64 = 0
    /// From the names of files; there is more than one only until a node that has adopted other founders has restarted.
    var founders: [[UInt64]] = []

    init(on disk: any Disk) throws(DiskError) {
        for name in try disk.list().sorted() {
            if let number = FileNames.segmentNumber(name) {
                segments.append(number)
            } else if let number = FileNames.patchNumber(name) {
                patches.append(number)
            } else if let number = FileNames.generationNumber(name) {
                generation = max(generation, number)
            } else if let ids = FileNames.founderIDs(name) {
                founders.append(ids)
            } else if FileNames.isSpare(name) {
                spares.append(name)
            } else if [
                FileNames.filling, FileNames.preparing, FileNames.newSuperblock, FileNames.newSnapshot, FileNames.fetchedSnapshot,
            ].contains(name) {
                leftovers.append(name)
            } else if name == FileNames.superblock {
                hasSuperblock = true
            }
        }
        segments.sort()
        patches.sort()
    }

    func openSegments(on disk: any Disk) throws(DiskError) -> [SegmentFile] {
        var files: [SegmentFile] = []
        for number in segments {
            let file = try disk.open(FileNames.segment(number), create: false)
            files.append(SegmentFile(number: number, file: file, size: try disk.size(file)))
        }
        return files
    }
}

/// An open file that becomes the next segment. It contains zeros, or the old frames of a released segment.
struct SpareFile {
    var name: String
    let file: FileID
}
