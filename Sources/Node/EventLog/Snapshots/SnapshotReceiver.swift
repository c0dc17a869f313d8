package import Consensus

/// Receives a snapshot's chunks in any order. After a restart it continues with the chunks that are already on disk.
///
/// The chunks are stored uncompressed in a file of their own. When all are present, `SnapshotWriter` writes the final snapshot,
/// which is identical to the original.
package final class SnapshotReceiver {
    package let contents: SnapshotContents
    /// The numbers of the missing chunks, in ascending order.
    package private(set) var missing: [UInt32]
    private let disk: any Disk
    private let file: FileID
    private var name: String { FileNames.partialSnapshot(contents.last.index) }

    /// Continues an earlier attempt for the same snapshot, and removes those for others.
    package init(on disk: any Disk, contents: SnapshotContents) throws(EventLogError) {
        self.disk = disk
        self.contents = contents
        do {
            for other in try disk.list() {
                if let index = FileNames.partialSnapshotIndex(other), index != contents.last.index { try disk.remove(other) }
            }
            file = try disk.open(FileNames.partialSnapshot(contents.last.index), create: true)
            missing = []
            for (number, chunk) in contents.chunks.enumerated() {
                let bytes = try disk.read(file, at: Self.offset(number, contents), count: Int(chunk.length))
                let isHere = bytes.count == Int(chunk.length) && bytes.withUnsafeBytes { Hashing.digest($0) } == chunk.digest
                if !isHere { missing.append(UInt32(number)) }
            }
        } catch {
            throw EventLogError(error)
        }
    }

    private static func offset(_ number: Int, _ contents: SnapshotContents) -> UInt64 {
        UInt64(number) * UInt64(contents.chunkBytes)
    }

    /// Stores a chunk in the form in which peers send it. Returns false if it does not match the table of contents.
    package func put(_ stored: [UInt8], number: UInt32) throws(EventLogError) -> Bool {
        guard number < contents.chunks.count else { return false }
        guard let raw = stored.withUnsafeBytes({ SnapshotChunk.raw($0, contents.chunks[Int(number)]) }) else { return false }
        guard let slot = missing.firstIndex(of: number) else { return true }
        do {
            try disk.write(file, at: Self.offset(Int(number), contents), raw)
        } catch {
            throw EventLogError(error)
        }
        missing.remove(at: slot)
        return true
    }

    /// Makes the complete snapshot durable and returns its reference. Precondition: no chunk is missing.
    ///
    /// Throws `damaged` if the stored chunks can't be read back. The next attempt then fetches the unreadable ones again.
    package func finish() throws(EventLogError) -> SnapshotReference {
        invariant(missing.isEmpty, "chunks are missing")
        let writer = try SnapshotWriter(
            on: disk, cluster: contents.cluster, last: contents.last, chunkBytes: contents.chunkBytes,
            writingTo: FileNames.fetchedSnapshot)
        let made: SnapshotReference
        do {
            for (number, chunk) in contents.chunks.enumerated() {
                try writer.add(try disk.read(file, at: Self.offset(number, contents), count: Int(chunk.length)))
            }
            made = try writer.finish()
        } catch {
            // Remove the partial file: if the disk is full, the next attempt needs the space.
            writer.cancel()
            if let error = error as? DiskError { throw EventLogError(error) }
            guard let error = error as? EventLogError else { fatalError("\(error)") }
            throw error
        }
        guard made == contents.reference else {
            throw EventLogError(.damaged, "\(name): the fetched chunks can't be read back")
        }
        close()
        do {
            try disk.remove(name)
            try disk.syncFolder()
        } catch {
            throw EventLogError(error)
        }
        return made
    }

    /// Frees the space of the chunks so far.
    package func discard() {
        close()
        try? disk.remove(name)
    }

    package func close() { disk.close(file) }
}
