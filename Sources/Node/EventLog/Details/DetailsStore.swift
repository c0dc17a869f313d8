package import Consensus

/// Writes and removes a node's details files. Records are appended to one open file, which a crash loses. Closing makes them
/// durable, and the file never changes again.
///
/// After `noSpace` or `transient` nothing has changed, and the call can be repeated. After `disk`, every call throws `poisoned`.
package final class DetailsStore {
    private final class OpenFile {
        let number: UInt32
        let file: FileID
        var copies: [DetailsCopy] = []

        init(number: UInt32, file: FileID) {
            self.number = number
            self.file = file
        }

        /// The offset after the last record. A full disk may have left a part of a write behind it.
        var end: Int { copies.last.map { Int($0.end) } ?? DetailsLayout.headerBytes }
    }

    private let disk: any Disk
    private let layout: DetailsLayout
    private let maxFileBytes: Int
    private var open: OpenFile?
    /// The highest number so far. A process uses none twice, since a reader may still have the former file open.
    private var lastNumber: UInt32
    private var poison: String?

    /// Shows `found` each closed file in ascending order, and removes what an earlier process left open. Throws like
    /// `DetailsFile`, and has then changed nothing.
    ///
    /// `maxFileBytes` includes the index. Only a file with a single record can be larger.
    package init(
        on disk: any Disk, cluster: UInt64, maxFileBytes: Int = 64 << 20, found: (DetailsFile) -> Void
    ) throws(EventLogError) {
        invariant(maxFileBytes <= DetailsLayout.maximumBytes, "details files of \(maxFileBytes) bytes")
        self.disk = disk
        layout = DetailsLayout(cluster: cluster)
        self.maxFileBytes = maxFileBytes
        let closed = try DetailsFile.numbers(on: disk)
        for number in closed { found(try DetailsFile(number, on: disk, cluster: cluster, reading: .index)) }
        do {
            let unfinished = try disk.list().compactMap(FileNames.openDetailsNumber).sorted()
            lastNumber = max(closed.last ?? 0, unfinished.last ?? 0)
            for number in unfinished { try disk.remove(FileNames.openDetails(number)) }
            // The earlier process may have ended between a rename or a removal and its sync.
            if lastNumber > 0 { try disk.syncFolder() }
        } catch {
            throw EventLogError(error)
        }
    }

    deinit { if let open { disk.close(open.file) } }

    /// Appends as many of the first records as the open file takes, with one write, and returns where they are. They can be read
    /// at once. If it takes none, the file is full and must be closed first.
    package func append(_ records: some Collection<DetailsRecord>) throws(EventLogError) -> [DetailsCopy] {
        try refuseIfPoisoned()
        guard !records.isEmpty else { return [] }
        let open = if let open = self.open { open } else { try begin() }
        var copies = [DetailsCopy]()
        var bytes = open.copies.isEmpty ? layout.header : []
        let start = open.end - bytes.count
        let earlier = open.copies.count
        for record in records {
            let offset = start + bytes.count
            let size = DetailsLayout.size(of: record)
            let count = earlier + copies.count + 1
            guard count == 1 || offset + size + DetailsLayout.indexBytes(entries: count) <= maxFileBytes else { break }
            layout.append(record, at: offset, to: &bytes)
            copies.append(DetailsCopy(key: record.reference.key, file: open.number, offset: UInt32(offset), size: UInt32(size)))
        }
        guard !copies.isEmpty else { return [] }
        try write(bytes, at: start, of: open.file)
        open.copies += copies
        return copies
    }

    /// Makes the open file's records durable. Returns its number and size; nil if no file was open, or it had no record.
    @discardableResult package func close() throws(EventLogError) -> (number: UInt32, bytes: UInt64)? {
        try refuseIfPoisoned()
        guard let open else { return nil }
        let name = FileNames.openDetails(open.number)
        let size = open.copies.isEmpty ? nil : try writeIndex(of: open)
        try poisoning { () throws(DiskError) in
            if size == nil {
                try disk.remove(name)
            } else {
                try disk.sync(open.file)
                try disk.rename(name, to: FileNames.details(open.number))
            }
            try disk.syncFolder()
        }
        disk.close(open.file)
        self.open = nil
        return size.map { (open.number, $0) }
    }

    /// Removes closed files durably, and skips those that are gone. Every `DetailsReader` should close them too.
    package func remove(_ numbers: [UInt32]) throws(EventLogError) {
        try refuseIfPoisoned()
        invariant(!numbers.contains { $0 == open?.number }, "the open details file is to be removed")
        try poisoning { () throws(DiskError) in
            for number in numbers {
                do throws(DiskError) {
                    try disk.remove(FileNames.details(number))
                } catch {
                    if error.reason != .notFound { throw error }
                }
            }
            try disk.syncFolder()
        }
    }

    private func begin() throws(EventLogError) -> OpenFile {
        guard lastNumber < .max else { throw EventLogError(.tooLarge, "no number follows \(FileNames.details(lastNumber))") }
        do {
            let new = OpenFile(number: lastNumber + 1, file: try disk.open(FileNames.openDetails(lastNumber + 1), create: true))
            open = new
            lastNumber = new.number
            return new
        } catch {
            throw failure(error)
        }
    }

    /// Returns the size of the file.
    private func writeIndex(of open: OpenFile) throws(EventLogError) -> UInt64 {
        let size: Int
        do { size = Int(try disk.size(open.file)) } catch { throw failure(error) }
        let index = layout.index(of: open.copies)
        // The index must end the file. Zeros replace the remains of a failed write, whose details no purge would find.
        let bytes = [UInt8](repeating: 0, count: max(0, size - open.end - index.count)) + index
        try write(bytes, at: open.end, of: open.file)
        return UInt64(open.end + bytes.count)
    }

    private func write(_ bytes: [UInt8], at offset: Int, of file: FileID) throws(EventLogError) {
        do { try disk.write(file, at: UInt64(offset), bytes) } catch { throw failure(error) }
    }

    /// For the calls that can be repeated after a shortage.
    private func failure(_ error: DiskError) -> EventLogError {
        if error.reason != .noSpace, error.reason != .transient { poison = error.description }
        return EventLogError(error)
    }

    /// For the others. A sync that fails for lack of space may have dropped its data, like any other.
    private func poisoning(_ work: () throws(DiskError) -> Void) throws(EventLogError) {
        do { try work() } catch { poison = error.description }
        if let poison { throw EventLogError(.disk, poison) }
    }

    private func refuseIfPoisoned() throws(EventLogError) {
        if let poison { throw EventLogError(.poisoned, "no details can be written after this failure: \(poison)") }
    }
}
