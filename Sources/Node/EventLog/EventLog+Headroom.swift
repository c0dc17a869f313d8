package import Consensus

/// What is known about free space on the log's disk.
struct LogSpace {
    /// When last checked, free space was too low for another spare.
    var isTight = false
    /// As of that check.
    var freeBytes: UInt64?
    /// The last attempt to make a spare ran out of space, whatever the disk reports as free.
    var spareFailed = false
    /// A write waits because no segment could be made for it.
    var isBlocked = false
    var expectsGrowth = false
    var isLent = false
    /// As of the last check, further spares would take nothing that the archive or a snapshot needs.
    var isRoomy = false
    /// The newest snapshot's file name and size, from which the size of the next one is estimated.
    private var snapshot: (name: String, bytes: UInt64)?

    mutating func newestSnapshotBytes(on disk: any Disk) -> UInt64 {
        let newest = ((try? disk.list()) ?? []).compactMap(FileNames.snapshotIndex).max().map(FileNames.snapshot)
        guard let newest else { return 0 }
        if snapshot?.name != newest, let file = try? disk.open(newest, create: false) {
            if let bytes = try? disk.size(file) { snapshot = (newest, bytes) }
            disk.close(file)
        }
        return snapshot?.bytes ?? 0
    }
}

/// Handles a full disk without a failed write. Spare segments are made ahead of need. If there is no space for new ones, the
/// ready spares serve as a reserve, and `headroom` tells how much of it is left. A write that would need a missing segment is
/// refused as a whole and can be repeated.
extension EventLog {
    /// How much the log can still accept.
    package var headroom: DiskHeadroom {
        let lacksSpace = space.isTight || space.spareFailed
        guard needsSpare else { return lacksSpace ? .low : .ample }
        guard lacksSpace || space.isBlocked else { return .ample }
        guard spares.isEmpty else { return .reserve }
        let left = segments.last.capacity - segments.tail
        return space.isBlocked || left < options.segmentBytes / 4 ? .exhausted : .reserve
    }

    /// As `wantsSpare` has found it last.
    package var freeBytes: UInt64? { space.freeBytes }

    /// What `lendSpare` would free. The log needs two files, since it can release a segment only once it writes to another.
    package var removableSpareBytes: UInt64 {
        !spares.isEmpty && segments.files.count + spares.count > 2 ? options.segmentBytes : 0
    }

    /// Leaves the space of one spare to other files. The disk counts as tight until a call with false, or the next spare would
    /// take that space first.
    package func lendSpare(_ isLent: Bool) {
        space.isLent = isLent
        if isLent, removableSpareBytes > 0 { spares.trim(to: spares.count - 1, on: disk) }
    }

    /// While this is set and the disk has plenty of space, more released segments are kept, which saves filling new ones.
    package var expectsGrowth: Bool {
        get { space.expectsGrowth }
        set { space.expectsGrowth = newValue }
    }

    var spareLimit: Int { space.expectsGrowth && space.isRoomy ? 8 * options.maxSpares : options.maxSpares }

    /// Checks the free space. If the result is true, the caller should make a spare now and then call `spareEnded`.
    ///
    /// A spare is made only if the next snapshot still fits afterwards, since snapshots allow the log to be compacted. If the
    /// free space can't be determined, the last known state is kept.
    ///
    /// `deferred`: the size of a backlog that no snapshot has yet. It takes two snapshots to release its log.
    package func wantsSpare(deferred: UInt64 = 0) -> Bool {
        guard let free = try? disk.freeSpace() else { return needsSpare }
        space.freeBytes = free
        let budget = DiskBudget(newestBytes: space.newestSnapshotBytes(on: disk), deferredBytes: deferred)
        space.isRoomy = free >= budget.forExtraSpares(of: options.segmentBytes)
        spares.trim(to: max(spareLimit, options.readySpares), on: disk)
        space.isTight = space.isLent || free < budget.forSpare(of: options.segmentBytes)
        return needsSpare && !space.isTight
    }

    /// Called after an attempt to make a spare; `failure` is nil if it succeeded. Throws like `adoptSpares`.
    package func spareEnded(_ failure: DiskError.Reason?) throws(EventLogError) {
        if failure != .transient { space.spareFailed = failure == .noSpace }
        try adoptSpares()
    }

    /// Performs as many of the writes as there is space for, in order, and returns their number. Otherwise behaves like `append`.
    ///
    /// If a write does not fit, all later ones wait with it. Throws `transient` if not even the first one can be done for lack of
    /// descriptors or memory; then all can be repeated.
    package func appendFitting(_ writes: [LogWrite]) throws(EventLogError) -> Int {
        space.isBlocked = false
        do throws(EventLogError) {
            if try appendIfFits(writes) { return writes.count }
        } catch {
            // None of the writes was done. Those that fit into the last segment need no further file.
            guard error.code == .transient, writes.count > 1 else { throw error }
        }
        var done = 0
        do throws(EventLogError) {
            while done < writes.count, try appendIfFits([writes[done]]) { done += 1 }
        } catch {
            // Return the number of completed writes, so that the caller doesn't repeat them.
            guard error.code == .transient, done > 0 else { throw error }
            return done
        }
        space.isBlocked = done < writes.count
        return done
    }

    private func appendIfFits(_ writes: [LogWrite]) throws(EventLogError) -> Bool {
        do {
            try append(writes)
            return true
        } catch {
            guard isRetriableNoSpace(error) else { throw error }
            return false
        }
    }

    /// Makes all segments that the frames need before anything is written, so that a full disk refuses the batch but doesn't
    /// poison the log.
    func reserveSegments(for frames: [UInt64]) throws(EventLogError) {
        let needed = segmentsNeeded(for: frames)
        guard spares.count < needed else { return }
        do throws(DiskError) {
            try findSpares()
            while spares.count < needed {
                // Check first: a failed attempt would temporarily take the remaining space from other processes.
                guard try disk.freeSpace() >= options.segmentBytes else {
                    throw DiskError(.noSpace, "no space is left for another log segment")
                }
                try makeSpare()
            }
        } catch {
            throw EventLogError(error)
        }
    }

    /// The number of new segments that frames of these sizes need.
    private func segmentsNeeded(for frames: [UInt64]) -> Int {
        var (used, capacity, count) = (segments.tail, segments.last.capacity, 0)
        for frame in frames {
            if used + frame > capacity {
                count += 1
                (used, capacity) = (UInt64(FramePrefix.byteCount + SegmentStart.byteCount), options.segmentBytes)
            }
            used += frame
        }
        return count
    }
}
