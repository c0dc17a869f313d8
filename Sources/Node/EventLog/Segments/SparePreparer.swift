/// Makes the next segment's file ahead of need. Can run on any thread that has its own `Disk`.
///
/// The file is filled with zeros and synced once, and only overwritten afterwards. So an append never changes the file's size and
/// needs no free space, and a sync writes only data.
package enum SparePreparer {
    private static let pieceBytes = 1 << 20

    /// Makes a spare file of zeros, durably. Does nothing if `count` spares made by this function already exist.
    ///
    /// Only one call at a time is allowed for each folder. Call `EventLog.adoptSpares()` afterwards.
    package static func prepare(on disk: any Disk, segmentBytes: UInt64, atMost count: Int = 1) throws(DiskError) {
        let taken = try disk.list()
        // Use numbers that no released segment has, since the spares made from those keep their numbers.
        let names = (0..<count).map { FileNames.spare($0 == 0 ? 0 : UInt64(UInt32.max) - UInt64($0)) }
        guard let name = names.first(where: { !taken.contains($0) }) else { return }
        disk.close(try fill(FileNames.preparing, on: disk, bytes: segmentBytes))
        try disk.rename(FileNames.preparing, to: name)
        try disk.syncFolder()
    }

    /// Creates a file of zeros and syncs it. If that fails, the file is removed, so that it takes no space.
    static func fill(_ name: String, on disk: any Disk, bytes: UInt64) throws(DiskError) -> FileID {
        if try disk.list().contains(name) { try disk.remove(name) }
        let file = try disk.open(name, create: true)
        do {
            let zeros = UnsafeMutableRawBufferPointer.allocate(byteCount: min(pieceBytes, Int(bytes)), alignment: Int(pageBytes))
            defer { zeros.deallocate() }
            zeros.initializeMemory(as: UInt8.self, repeating: 0)
            var offset: UInt64 = 0
            while offset < bytes {
                let count = Int(min(UInt64(zeros.count), bytes - offset))
                try disk.writePages(file, at: offset, zeros.part(0..<count))
                offset += UInt64(count)
            }
            try disk.sync(file)
            return file
        } catch {
            disk.close(file)
            // Report the first error. If the file can't be removed now, the next opening removes it.
            try? disk.remove(name)
            throw error
        }
    }
}
