package import Consensus

/// An open snapshot file. Every chunk is verified when it is read.
package final class SnapshotFile {
    package let contents: SnapshotContents
    private let disk: any Disk
    private let file: FileID
    private let name: String
    /// The offset of each chunk, and the end of the last one.
    private let offsets: [UInt64]

    /// Throws `damaged` if the table of contents can't be read, and `notInLog` if there is no such snapshot.
    package init(on disk: any Disk, index: LogIndex, cluster: UInt64) throws(EventLogError) {
        self.disk = disk
        name = FileNames.snapshot(index)
        do {
            file = try disk.open(name, create: false)
        } catch  where error.reason == .notFound {
            throw EventLogError(.notInLog, "\(name) does not exist")
        } catch {
            throw EventLogError(error)
        }
        do throws(EventLogError) {
            (contents, offsets) = try Self.readEnd(of: file, named: name, on: disk)
            guard contents.cluster == cluster, contents.last.index == index else {
                throw EventLogError(.damaged, "\(name) contains a different snapshot than its name indicates")
            }
        } catch {
            disk.close(file)
            throw error
        }
    }

    package func close() { disk.close(file) }

    /// The size of all chunks as stored, in bytes.
    package var storedByteCount: UInt64 { offsets[offsets.count - 1] }

    /// A chunk before compression. Throws `damaged` if it is corrupt.
    package func chunk(_ number: Int) throws(EventLogError) -> [UInt8] {
        try verified(number).raw
    }

    /// A chunk as stored, to be sent to a peer. Throws `damaged` if it is corrupt.
    package func storedChunk(_ number: Int) throws(EventLogError) -> [UInt8] {
        try verified(number).stored
    }

    /// Passes each chunk, before compression, in order. A large one is verified on another thread while `body` works on the one
    /// before it. Throws `damaged` if one is corrupt.
    package func forEachChunk(_ body: ([UInt8]) throws -> Void) throws {
        var ahead: ChunkVerification?
        for number in contents.chunks.indices {
            let raw = try ahead.map { try intact($0.wait(), number) } ?? chunk(number)
            let next = contents.chunks.dropFirst(number + 1).first
            ahead = nil
            // One that can't be read is read again in its turn, so that errors come in order.
            if let next, next.length >= 128 << 10, let bytes = try? stored(number + 1) {
                ahead = ChunkVerification(bytes, of: next)
            }
            try body(raw)
        }
    }

    private func verified(_ number: Int) throws(EventLogError) -> (stored: [UInt8], raw: [UInt8]) {
        let stored = try stored(number)
        return (stored, try intact(stored.withUnsafeBytes { SnapshotChunk.raw($0, contents.chunks[number]) }, number))
    }

    private func stored(_ number: Int) throws(EventLogError) -> [UInt8] {
        do {
            return try disk.read(file, at: offsets[number], count: Int(offsets[number + 1] - offsets[number]))
        } catch {
            throw Self.readError(error, name)
        }
    }

    private func intact(_ raw: [UInt8]?, _ number: Int) throws(EventLogError) -> [UInt8] {
        guard let raw else { throw EventLogError(.damaged, "\(name): chunk \(number) at offset \(offsets[number]) is damaged") }
        return raw
    }

    /// Treats unreadable data like corrupt data: both must be replaced by a peer's copy.
    private static func readError(_ error: DiskError, _ name: String) -> EventLogError {
        error.reason == .failed ? EventLogError(.damaged, "\(name): \(error.description)") : EventLogError(error)
    }

    private static func readEnd(
        of file: FileID, named name: String, on disk: any Disk
    ) throws(EventLogError) -> (SnapshotContents, [UInt64]) {
        let damaged = EventLogError(.damaged, "\(name): the table of contents at its end is damaged")
        do {
            let size = try disk.size(file)
            guard size >= UInt64(SnapshotWriter.tailBytes) else { throw damaged }
            let tail = try disk.read(file, at: size - UInt64(SnapshotWriter.tailBytes), count: SnapshotWriter.tailBytes)
            guard tail.count == SnapshotWriter.tailBytes else { throw damaged }
            let (magic, tableBytes, digest) = tail.withUnsafeBytes {
                ($0.integer(at: 0, as: UInt32.self), Int($0.integer(at: 4, as: UInt32.self)), $0.digest(at: 8))
            }
            guard magic == SnapshotWriter.tailMagic else { throw damaged }
            // The table is followed by one length for each chunk.
            guard let chunks = SnapshotContents.chunkCount(tableBytes: tableBytes) else { throw damaged }
            let endBytes = tableBytes + 4 * chunks
            guard size >= UInt64(endBytes + SnapshotWriter.tailBytes) else { throw damaged }
            let start = size - UInt64(endBytes + SnapshotWriter.tailBytes)
            let end = try disk.read(file, at: start, count: endBytes)
            guard end.count == endBytes, end.withUnsafeBytes({ Hashing.digest($0) }) == digest else { throw damaged }
            if let format = SnapshotContents.newerFormat(end) {
                throw EventLogError.newer("a snapshot of format \(format)", in: name)
            }
            guard
                let contents = SnapshotContents(Array(end[..<tableBytes]))
            else { throw damaged }
            var offsets: [UInt64] = [0]
            end.withUnsafeBytes { bytes in
                for slot in 0..<chunks {
                    offsets.append(offsets[slot] + UInt64(bytes.integer(at: tableBytes + 4 * slot, as: UInt32.self)))
                }
            }
            guard offsets[chunks] == start, contents.chunks.count == chunks else { throw damaged }
            return (contents, offsets)
        } catch let error as DiskError {
            throw readError(error, name)
        } catch let error as EventLogError {
            throw error
        } catch {
            fatalError("\(error)")
        }
    }
}
