import Consensus

/// What one part of the archive has given up for its limits and for the disk.
struct ArchiveSpace {
    /// Its limits of size and age have removed the positions before this one.
    var retired: UInt64 = 0
    /// The disk has no room for more files.
    var isShort = false
    /// The size of the last file that it has given up in this shortage.
    var givenUpBytes: UInt64 = 0
    /// Files that this version can't read: of a newer version, or of another cluster. They stay until their space is needed.
    var foreign: [(first: UInt64, bytes: UInt64)] = []
    /// Files that could not be read at the start.
    var unread: [String] = []
    var rewrittenBytes: UInt64 = 0
}

/// Which files are removed.
extension ArchiveFiles {
    package var retired: UInt64 { space.retired }
    package var isShort: Bool { space.isShort }
    /// A file that may have records, but could not be read at the start.
    package var unreadFile: String? { space.unread.first }
    /// The size of all files that it has rewritten.
    package var rewrittenBytes: UInt64 { space.rewrittenBytes }
    /// The time of the first file after the last hole, in milliseconds since the Unix epoch.
    package var oldestTime: UInt64? { oldest.flatMap { oldest in segments.first { $0.first >= oldest }?.time } }
    package var firstTime: UInt64? { segments.first?.time }
    package var newestTime: UInt64? { segments.last?.time }
    /// The size at which a block should end.
    package var maxBlockBytes: Int { Int(min(256 << 10, options.segmentBytes)) }

    /// Whether it has removed files for their size or age, or soon will. `time`: the newest block's time.
    package func isFull(at time: UInt64) -> Bool {
        guard let first = segments.first, oldest == first.first else { return false }
        return bytes + 3 * options.reservedBytes > options.maxBytes || first.time + options.maxAge < time
    }

    /// The log time after which the oldest file is too old, or should be looked at again. `lastEvent`: the time of the cluster's
    /// last event.
    package func expiry(at time: UInt64, lastEvent: UInt64) -> UInt64? {
        guard let oldest = segments.first else { return nil }
        let latest = segments.dropFirst().first?.time ?? lastEvent
        guard oldest.time + options.maxAge < time else { return min(oldest.time, latest) + options.maxAge }
        // After a long pause, the next file begins much later than this one ends.
        if oldest.newest?.end != oldest.end, let last = try? block(at: oldest.end - 1) {
            segments[0].newest = reader.newestTime(last).map { (max($0, last.time), oldest.end) }
        }
        return min(latest, segments[0].newest.flatMap { $0.end == oldest.end ? $0.time : nil } ?? .max) + options.maxAge
    }

    /// Removes the files before a position and those over the part's limits, also if nothing is written.
    package func trim(before first: UInt64, at time: UInt64, lastEvent: UInt64) throws(EventLogError) {
        while let oldest = segments.first, oldest.end <= first { try discard(0, because: .plan) }
        discardUnwritten { $0.upperBound <= first ? .plan : nil }
        try removeOld(at: time)
        while let expiry = expiry(at: time, lastEvent: lastEvent), expiry < time { try retireOldest() }
        try recheckSpace()
    }

    private func recheckSpace() throws(EventLogError) {
        // The space of a file that was given up doesn't end a shortage, or the node would copy that file back.
        guard space.isShort, try room() >= 2 * copyingMargin + min(space.givenUpBytes, bytes) else { return }
        space.isShort = false
        space.givenUpBytes = 0
    }

    /// Keeps a node from copying what it would have to give up again.
    var copyingMargin: UInt64 { min(2 * options.reservedBytes, max(disk.reserve.budget.segmentBytes / 2, 2 * pageBytes)) }

    /// Removes the positions from this one on.
    package func cut(at position: UInt64) throws(EventLogError) {
        discardUnwritten { $0.upperBound > position ? .replay : nil }
        guard position < next else { return }
        willDiscard?(Discard(positions: position..<next, reason: .replay))
        while let last = segments.last, last.first >= position { try remove(segments.count - 1) }
        needsNewSegment = true
        forgetCached()
        guard let slot = segments.indices.last, segments[slot].end > position else { return }
        removeIndex(slot)
        segments[slot].end = position
        segments[slot].hasSurplus = true
        segments[slot].sync.end = min(segments[slot].sync.end, position)
        segments[slot].damaged.remove(contentsOf: position..<UInt64.max)
        segments[slot].index = nil
    }

    /// Removes the oldest files while the part has no space for another full one, or their events are too old.
    func removeOld(at time: UInt64) throws(EventLogError) {
        while bytes + options.reservedBytes > options.maxBytes, !space.foreign.isEmpty || segments.count > 1 {
            if try !removeForeign() { try retireOldest() }
        }
        while segments.count > 1, segments[1].time + options.maxAge < time { try retireOldest() }
    }

    private func retireOldest() throws(EventLogError) {
        let end = segments[0].end
        try discard(0, because: .retention)
        space.retired = max(space.retired, end)
    }

    /// Throws `noSpace` unless the disk has room for these bytes. Before format 4 it first removes all files but the last, the
    /// oldest first; from then on that takes an order.
    func leaveSpace(after bytes: UInt64) throws(EventLogError) {
        guard try room() < bytes else { return try recheckSpace() }
        space.isShort = true
        while try room(for: disk.use) < bytes {
            if try removeForeign() { continue }
            guard !isReplicated, segments.count > 1 else { throw EventLogError(.noSpace, "the rest of the disk is reserved") }
            try discard(0, because: .unreplicated)
        }
    }

    func room(for use: DiskBudget.Use = .archive) throws(EventLogError) -> UInt64 {
        do {
            return try disk.reserve.room(for: use)
        } catch {
            throw EventLogError(error)
        }
    }

    func size(of name: String) -> UInt64? {
        guard let file = try? disk.open(name, create: false) else { return nil }
        defer { disk.close(file) }
        return try? disk.size(file)
    }

    /// Removes a file that this version can't read; false if there is none.
    func removeForeign() throws(EventLogError) -> Bool {
        guard !space.foreign.isEmpty else { return false }
        try remove(FileNames.archive(space.foreign.removeFirst().first, options.kind))
        return true
    }

    func discard(_ slot: Int, because reason: Discard.Reason) throws(EventLogError) {
        for positions in segments[slot].readable.ranges { willDiscard?(Discard(positions: positions, reason: reason)) }
        try remove(slot)
    }

    /// For a file without readable positions, or after a `Discard`.
    func remove(_ slot: Int) throws(EventLogError) {
        forgetCached()
        close(segments[slot].first)
        removeIndex(slot)
        try remove(FileNames.archive(segments[slot].first, options.kind))
        // The file before it may have blocks that were cut off.
        if slot == segments.count - 1 { needsNewSegment = true }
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
