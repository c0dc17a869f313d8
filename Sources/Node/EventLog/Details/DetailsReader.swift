package import Consensus

/// Reads single records from the details files, the open one included. It shares nothing with the `DetailsStore`, so with a
/// `Disk` of its own it can run on another thread.
///
/// A read throws `missing` if the file is gone, `damaged` if the bytes are not the record that was asked for, `disk` if they
/// can't be read, and `transient`. No error affects later reads.
package final class DetailsReader {
    private let disk: any Disk
    private let layout: DetailsLayout
    private let maxOpenFiles: Int
    /// The longest unused one first.
    private var opened: [(number: UInt32, file: FileID)] = []

    package init(on disk: any Disk, cluster: UInt64, maxOpenFiles: Int = 8) {
        invariant(maxOpenFiles > 0, "a reader needs a descriptor")
        self.disk = disk
        layout = DetailsLayout(cluster: cluster)
        self.maxOpenFiles = maxOpenFiles
    }

    deinit { closeAll() }

    /// Exactly the details that the reference names. `asStored`: without decompressing them.
    package func details(
        _ reference: DetailsReference, from copy: DetailsCopy, asStored: Bool = false
    ) throws(EventLogError) -> [UInt8] {
        if let details = try details(inRun: [(reference, copy)], asStored: asStored)[0] { return details }
        // Throws the more precise error if the record itself is damaged.
        _ = try record(copy)
        throw Self.damage(copy, "has other details than the job's")
    }

    /// The same with one read for copies that follow each other in a file. Each that is damaged gives nil.
    package func details(
        inRun run: ArraySlice<(reference: DetailsReference, copy: DetailsCopy)>, asStored: Bool
    ) throws(EventLogError) -> [[UInt8]?] {
        guard let first = run.first?.copy else { return [] }
        let bytes = try read(from: first, count: run.reduce(0) { $0 + Int($1.copy.size) })
        return bytes.withUnsafeBytes { bytes in
            run.map { reference, copy in
                let place = Int(copy.offset - first.offset)..<Int(copy.end) - Int(first.offset)
                guard place.upperBound <= bytes.count, let record = layout.anchored(bytes.part(place), at: Int(copy.offset))
                else { return nil }
                return DetailsRecord.details(reference, checking: record, asStored: asStored)
            }
        }
    }

    /// The record with the copy's key, still compressed. A caller that has the reference compares it with the record's.
    package func record(_ copy: DetailsCopy) throws(EventLogError) -> DetailsRecord {
        let bytes = try read(from: copy, count: Int(copy.size))
        guard let record = bytes.withUnsafeBytes({ layout.record(in: $0, at: Int(copy.offset)) }),
            record.reference.key == copy.key
        else { throw Self.damage(copy, "is damaged") }
        return record
    }

    /// To be called once a file is removed, since its space is free only when no descriptor is left.
    package func closeAll() { for (_, file) in exchange(&opened, with: []) { disk.close(file) } }

    private func read(from copy: DetailsCopy, count: Int) throws(EventLogError) -> [UInt8] {
        guard DetailsLayout.copyBytes.contains(count) else { throw Self.damage(copy, "has an impossible size") }
        do {
            return try disk.read(try open(copy.file), at: UInt64(copy.offset), count: count)
        } catch {
            throw EventLogError(reading: error)
        }
    }

    private func open(_ number: UInt32) throws(DiskError) -> FileID {
        if let slot = opened.lastIndex(where: { $0.number == number }) {
            opened.append(opened.remove(at: slot))
            return opened[opened.count - 1].file
        }
        if opened.count == maxOpenFiles { disk.close(opened.removeFirst().file) }
        let file: FileID
        do {
            // In this order, a rename between the two attempts can't hide the file.
            file = try disk.open(FileNames.openDetails(number), create: false)
        } catch {
            guard error.reason == .notFound else { throw error }
            file = try disk.open(FileNames.details(number), create: false)
        }
        opened.append((number, file))
        return file
    }

    private static func damage(_ copy: DetailsCopy, _ fault: String) -> EventLogError {
        EventLogError(.damaged, "\(FileNames.details(copy.file)): the record of position \(copy.key) \(fault)")
    }
}
