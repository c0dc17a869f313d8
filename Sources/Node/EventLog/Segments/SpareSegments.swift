/// Files that are ready to become the next segments. They are open, so that starting a segment needs no new descriptor.
struct SpareSegments {
    /// In order of name.
    private(set) var files: [SpareFile] = []

    var isEmpty: Bool { files.isEmpty }
    var count: Int { files.count }

    func contains(_ name: String) -> Bool { files.contains { $0.name == name } }

    mutating func append(_ spare: SpareFile) { files.append(spare) }
    mutating func removeFirst() -> SpareFile { files.removeFirst() }

    /// Opens spares that are not open yet. Removes those of another size, which were made with other options.
    mutating func find(on disk: any Disk, bytes: UInt64) throws(DiskError) {
        for name in try LogFolder(on: disk).spares where !contains(name) {
            let file = try disk.open(name, create: false)
            do throws(DiskError) {
                if try disk.size(file) == bytes {
                    files.append(SpareFile(name: name, file: file))
                    continue
                }
                try disk.remove(name)
            } catch {
                disk.close(file)
                throw error
            }
            disk.close(file)
        }
        files.sort { $0.name < $1.name }
    }

    /// Makes another spare, with the first free number from `number` on.
    mutating func make(_ number: UInt64, on disk: any Disk, bytes: UInt64) throws(DiskError) {
        var number = number
        while contains(FileNames.spare(number)) { number += 1 }
        let name = FileNames.spare(number)
        let file = try SparePreparer.fill(FileNames.filling, on: disk, bytes: bytes)
        do throws(DiskError) {
            try disk.rename(FileNames.filling, to: name)
            try disk.syncFolder()
        } catch {
            disk.close(file)
            throw error
        }
        files.append(SpareFile(name: name, file: file))
    }

    /// A removal needs no sync, and one that fails costs only space: the next `find` opens that file again.
    mutating func trim(to limit: Int, on disk: any Disk) {
        while files.count > limit, let spare = files.popLast() {
            disk.close(spare.file)
            try? disk.remove(spare.name)
        }
    }

    mutating func remove(on disk: any Disk) throws(DiskError) {
        let names = files.map(\.name)
        close(on: disk)
        for name in names { try disk.remove(name) }
        try disk.syncFolder()
    }

    mutating func close(on disk: any Disk) {
        for spare in files { disk.close(spare.file) }
        files.removeAll()
    }
}
