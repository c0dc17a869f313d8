/// Which files a journal has: what is found at the start, and what is removed.
extension EventJournal {
    /// What a name of a journal file leads to.
    private enum Found {
        /// The header is nil if it is damaged, and the first block is whole.
        case segment(JournalSegment, JournalHeader?)
        /// It has events that this version can't read.
        case foreign(bytes: UInt64, JournalHeader.Refusal)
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
        var headers: [UInt64: JournalHeader] = [:]
        do {
            let names = try disk.list()
            let all = names.compactMap({ FileNames.journalPosition($0, options.kind) }).sorted()
            for first in all {
                let name = FileNames.journal(first, options.kind)
                switch try look(at: name, first) {
                case .segment(let segment, let header):
                    segments.append(segment)
                    headers[first] = header
                    if header == nil { notes.append("\(name): its header is damaged, but its events are still used") }
                case .foreign(let bytes, let refusal):
                    foreign.append((first, bytes))
                    let whose = refusal == .newer ? "a newer version of jobboard" : "another cluster"
                    notes.append("\(name): written by \(whose); kept until its space is needed")
                case .useless(let isBlank):
                    if first != all.last || !isBlank { notes.append("\(name): damaged, so it was removed") }
                    try? disk.remove(name)
                case .ignored(let reason): notes.append("\(name): skipped: \(reason)")
                }
            }
            while !segments.isEmpty, next == 0 { if let note = try openLast() { notes.append(note) } }
            notes += findGaps(headers)
            findIndexes(names)
            measureSnapshot()
        } catch {
            throw EventLogError(error)
        }
        return notes
    }

    private func look(at name: String, _ first: UInt64) throws(DiskError) -> Found {
        do {
            let file = try disk.open(name, create: false)
            defer { disk.close(file) }
            let (start, bytes) = (try disk.read(file, at: 0, count: JournalHeader.byteCount), try disk.size(file))
            do throws(JournalHeader.Refusal) {
                let header = try JournalHeader(start, first: first, cluster: cluster)
                return .segment(JournalSegment(first: first, time: header.time, bytes: bytes), header)
            } catch {
                if let time = try timeOfFirstBlock(in: file, at: first) {
                    return .segment(JournalSegment(first: first, time: time, bytes: bytes), nil)
                }
                let isBlank = bytes < JournalHeader.byteCount || start.allSatisfy { $0 == 0 }
                return error == .damaged ? .useless(isBlank: isBlank) : .foreign(bytes: bytes, error)
            }
        } catch {
            if error.reason == .transient { throw error }
            return .ignored(error.description)
        }
    }

    /// Nil if the file does not begin with a whole block for this position.
    private func timeOfFirstBlock(in file: FileID, at first: UInt64) throws(DiskError) -> UInt64? {
        let offset = UInt64(JournalHeader.byteCount)
        let head = try disk.read(file, at: offset, count: JournalBlockHeader.byteCount)
        guard let header = head.withUnsafeBytes({ JournalBlockHeader($0) }), header.first == first else { return nil }
        let block = try disk.read(file, at: offset, count: header.blockBytes)
        return header.payload(of: block, cluster: cluster) == nil ? nil : header.time
    }

    /// Finds the last gap between two files, and returns a line for each file that ends early.
    private func findGaps(_ headers: [UInt64: JournalHeader]) -> [String] {
        var notes: [String] = []
        for (last, next) in zip(segments, segments.dropFirst()) {
            guard let header = headers[next.first] else { continue }
            let isNext = header.former?.first == last.first
            if isNext, let bytes = header.former?.bytes, bytes <= last.bytes { continue }
            whole = next.first
            if isNext { notes.append("\(FileNames.journal(last.first, options.kind)): truncated, so its last events are lost") }
        }
        return notes
    }

    /// Opens the last file to continue it. Removes it if it has no whole block, or can't be read; returns why in that case.
    private func openLast() throws(DiskError) -> String? {
        let slot = segments.count - 1
        let first = segments[slot].first
        do {
            let file = try disk.open(FileNames.journal(first, options.kind), create: false)
            segments[slot].file = file
            var (locations, end, bytes) = try blocks(in: file, of: segments[slot])
            // The end of the file may never have reached the disk, so read it.
            while let last = locations.last, try !isWhole(last, to: bytes, in: file) {
                (end, bytes) = (last.first, last.offset)
                locations.removeLast()
            }
            if !locations.isEmpty {
                needsNewSegment = bytes != segments[slot].bytes
                segments[slot].blocks = locations
                next = end
                return nil
            }
        } catch {
            if error.reason == .transient { throw error }
            close(first)
            segments.removeLast()
            return "\(FileNames.journal(first, options.kind)): skipped: \(error.description)"
        }
        close(first)
        segments.removeLast()
        try? disk.remove(FileNames.journal(first, options.kind))
        return nil
    }

    private func isWhole(_ block: JournalSegment.Location, to end: UInt64, in file: FileID) throws(DiskError) -> Bool {
        let bytes = try disk.read(file, at: block.offset, count: Int(end - block.offset))
        return bytes.withUnsafeBytes { JournalBlockHeader($0) }?.payload(of: bytes, cluster: cluster) != nil
    }

    // MARK: Removing

    /// Removes the events from this position on.
    package func cut(at position: UInt64) throws(EventLogError) {
        guard position < next else { return }
        while let last = segments.last, last.first >= position { try remove(segments.count - 1) }
        next = segments.isEmpty ? 0 : position
        whole = min(whole, next)
        needsNewSegment = !segments.isEmpty
        forgetCached()
    }

    package func removeAll() throws(EventLogError) {
        while !segments.isEmpty { try remove(segments.count - 1) }
        (next, whole) = (0, 0)
        needsNewSegment = false
    }

    /// Removes the oldest files while the journal has no space for another full one, or their events are too old.
    func removeOld(at time: UInt64) throws(EventLogError) {
        while bytes + options.reservedBytes > options.maxBytes, try removeOldest() {}
        while segments.count > 1, segments[1].time + options.maxAge < time { try remove(0) }
    }

    /// Removes the oldest files while the disk is short of space. Throws `noSpace` if that is not enough.
    func leaveSpace() throws(EventLogError) {
        while true {
            let free: UInt64
            do {
                free = try disk.freeSpace()
            } catch {
                throw EventLogError(error)
            }
            if free >= options.freeBytes + 2 * snapshotBytes { return }
            guard try removeOldest() else {
                throw EventLogError(.noSpace, "the disk has only \(free) bytes left, which are reserved for the log")
            }
        }
    }

    /// Removes a file that this version can't read, or else the oldest one. Returns false if only the last file is left.
    private func removeOldest() throws(EventLogError) -> Bool {
        if let file = foreign.first {
            foreign.removeFirst()
            try remove(FileNames.journal(file.first, options.kind))
            return true
        }
        guard segments.count > 1 else { return false }
        try remove(0)
        return true
    }

    private func remove(_ slot: Int) throws(EventLogError) {
        forgetCached()
        close(segments[slot].first)
        removeIndex(slot)
        try remove(FileNames.journal(segments[slot].first, options.kind))
        segments.remove(at: slot)
    }

    private func remove(_ name: String) throws(EventLogError) {
        do {
            try disk.remove(name)
        } catch {
            // The operator may have removed the file.
            if error.reason != .notFound { throw EventLogError(error) }
        }
    }
}
