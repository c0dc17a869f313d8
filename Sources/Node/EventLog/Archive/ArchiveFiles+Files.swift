/// Which files are found at the start.
extension ArchiveFiles {
    /// What the name of an archive file leads to.
    private enum Found {
        /// The header is nil if it is damaged, and the first block is whole.
        case segment(ArchiveSegment, ArchiveSegmentHeader?)
        /// The file has records that this version can't read.
        case foreign(bytes: UInt64, ArchiveSegmentHeader.Refusal)
        /// It has no events that can be read. `isBlank`: its beginning never reached the disk.
        case useless(isBlank: Bool)
        /// It can't be read now, or is no file.
        case ignored(String)
    }

    /// Finds the files of an earlier process. A file that can't be used costs only its own events.
    ///
    /// Returns a line for each file that is not as it should be. An end that never reached the disk is usual after a power
    /// failure.
    @discardableResult package func open() throws(EventLogError) -> [String] {
        var notes: [String] = []
        /// Only looked up, never walked.
        var headers: [UInt64: ArchiveSegmentHeader] = [:]
        do {
            let names = try disk.list()
            let all = names.compactMap({ FileNames.archivePosition($0, options.kind) }).sorted()
            for first in all {
                let name = FileNames.archive(first, options.kind)
                switch try look(at: name, first) {
                case .segment(let segment, let header):
                    segments.append(segment)
                    headers[first] = header
                    if header == nil { notes.append("\(name): its header is damaged, but its events are still used") }
                case .foreign(let bytes, let refusal):
                    space.foreign.append((first, bytes))
                    let whose = refusal == .newer ? "a newer version of jobboard" : "another cluster"
                    notes.append("\(name): written by \(whose); kept until its space is needed")
                case .useless(let isBlank):
                    if first != all.last || !isBlank { notes.append("\(name): damaged, so it was removed") }
                    try? disk.remove(name)
                case .ignored(let reason):
                    space.unread.append(name)
                    notes.append("\(name): skipped: \(reason)")
                }
            }
            for slot in segments.indices.reversed() { if let note = try findEnd(slot, headers) { notes.append(note) } }
            findIndexes(names)
            for name in FileNames.archiveDrafts(options.kind) where names.contains(name) { try? disk.remove(name) }
            if isFull(at: newestTime ?? 0) { space.retired = segments[0].first }
        } catch {
            throw EventLogError(error)
        }
        return notes
    }

    private func look(at name: String, _ first: UInt64) throws(DiskError) -> Found {
        do {
            let file = try disk.open(name, create: false)
            defer { disk.close(file) }
            let start = try disk.read(file, at: 0, count: ArchiveSegmentHeader.byteCount)
            let bytes = try disk.size(file)
            do throws(ArchiveSegmentHeader.Refusal) {
                let header = try ArchiveSegmentHeader(start, first: first, cluster: cluster)
                return .segment(ArchiveSegment(first: first, time: header.time, bytes: bytes), header)
            } catch {
                if let time = try timeOfFirstBlock(in: file, at: first) {
                    return .segment(ArchiveSegment(first: first, time: time, bytes: bytes), nil)
                }
                let isBlank = bytes < ArchiveSegmentHeader.byteCount || start.allSatisfy { $0 == 0 }
                return error == .damaged ? .useless(isBlank: isBlank) : .foreign(bytes: bytes, error)
            }
        } catch {
            if error.reason == .transient { throw error }
            return .ignored(error.description)
        }
    }

    /// Nil if the file does not begin with a whole block for this position.
    private func timeOfFirstBlock(in file: FileID, at first: UInt64) throws(DiskError) -> UInt64? {
        let offset = UInt64(ArchiveSegmentHeader.byteCount)
        let head = try disk.read(file, at: offset, count: ArchiveBlockHeader.byteCount)
        guard let header = head.withUnsafeBytes({ ArchiveBlockHeader($0) }), header.first == first else { return nil }
        let block = try disk.read(file, at: offset, count: header.blockBytes)
        return header.payload(of: block, cluster: cluster) == nil ? nil : header.time
    }

    /// Finds where a file ends, once that is known of the later ones. Removes it if it has no whole block, or leaves it out if it
    /// can't be read. Returns a line if it has lost something.
    private func findEnd(_ slot: Int, _ headers: [UInt64: ArchiveSegmentHeader]) throws(DiskError) -> String? {
        let segment = segments[slot]
        let name = FileNames.archive(segment.first, options.kind)
        let later = segments.dropFirst(slot + 1).first?.first
        let link = later.flatMap { headers[$0]?.former }.flatMap { $0.first == segment.first ? $0 : nil }
        if let later, link?.bytes == segment.bytes {
            segments[slot].end = later
            return nil
        }
        do {
            let file = try disk.open(name, create: false)
            defer { disk.close(file) }
            var (locations, end, bytes) = try blocks(in: file, of: segment)
            // The end of the file may never have reached the disk, so read it.
            while let last = locations.last, try !isWhole(last, in: file) {
                end = last.first
                bytes = last.offset
                locations.removeLast()
            }
            segments[slot].end = min(end, later ?? .max)
            segments[slot].hasSurplus = bytes != segment.bytes || end > segments[slot].end
            if later == nil { needsNewSegment = bytes != segment.bytes }
        } catch {
            if error.reason == .transient { throw error }
            segments.remove(at: slot)
            space.unread.append(name)
            return "\(name): skipped: \(error.description)"
        }
        let isTruncated = link != nil && segments[slot].end != later
        if segments[slot].end == segment.first {
            segments.remove(at: slot)
            try? disk.remove(name)
        }
        return isTruncated ? "\(name): truncated, so its last events are lost" : nil
    }

    private func isWhole(_ block: ArchiveSegment.Location, in file: FileID) throws(DiskError) -> Bool {
        let head = try disk.read(file, at: block.offset, count: ArchiveBlockHeader.byteCount)
        guard let header = head.withUnsafeBytes({ ArchiveBlockHeader($0) }) else { return false }
        return header.payload(of: try disk.read(file, at: block.offset, count: header.blockBytes), cluster: cluster) != nil
    }
}

extension Disk {
    package func hasArchiveFiles(of kind: ArchiveOptions.Kind) throws(DiskError) -> Bool {
        try list().contains { FileNames.archivePosition($0, kind) != nil }
    }

    /// The same as `sync(archiveFiles:)`, but returns the error.
    package func failure(syncing names: [String]) -> DiskError? {
        do { try sync(archiveFiles: names) } catch { return error }
        return nil
    }

    /// Makes archive files and their names durable. It skips removed ones, and tries all before it throws.
    package func sync(archiveFiles names: [String]) throws(DiskError) {
        var failure: DiskError?
        for name in names {
            do throws(DiskError) {
                let file = try open(name, create: false)
                defer { close(file) }
                try sync(file)
            } catch {
                if error.reason != .notFound, failure == nil || failure?.reason == .transient { failure = error }
            }
        }
        if let failure { throw failure }
        if !names.isEmpty { try syncFolder() }
    }
}
