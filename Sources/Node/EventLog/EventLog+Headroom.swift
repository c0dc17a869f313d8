package import Consensus

/// What is known about free space on the log's disk.
struct LogSpace {
    /// When last checked, free space was too low for another spare.
    var isTight = false
    /// It was too low for the reserve, too.
    var lacksReserve = false
    /// As of that check, the reserve included.
    var bytes: UInt64?
    /// The last attempt to make a spare ran out of space, whatever the disk reports as free.
    var spareFailed = false
    /// A write waits because no segment could be made for it.
    var isBlocked = false
    var expectsGrowth = false
    /// As of the last check, further spares would take nothing that another use needs.
    var isRoomy = false
    var reserve: DiskReserve
}

/// Handles a full disk without a failed write. Spare segments are made ahead of need. If there is no space for new ones, workers
/// go on in the ready spares, and `headroom` tells how much of them is left. A write that would need a missing segment is refused
/// as a whole and can be repeated.
extension EventLog {
    /// How much the log can still accept.
    package var headroom: DiskHeadroom {
        let lacksSpace = space.isTight || space.spareFailed
        guard needsSpare else { return space.lacksReserve ? .reserve : lacksSpace ? .low : .ample }
        guard lacksSpace || space.isBlocked else { return .ample }
        guard spares.isEmpty else { return .reserve }
        let left = segments.last.capacity - segments.tail
        return space.isBlocked || left < options.segmentBytes / 4 ? .exhausted : .reserve
    }

    /// The node's space with its reserve, as `wantsSpare` has found it last.
    package var spaceBytes: UInt64? { space.bytes }

    /// Shared with the other writers of the folder.
    package var reserve: DiskReserve {
        get { space.reserve }
        set { space.reserve = newValue }
    }

    /// While this is set and the disk has plenty of space, more released segments are kept, which saves filling new ones.
    package var expectsGrowth: Bool {
        get { space.expectsGrowth }
        set { space.expectsGrowth = newValue }
    }

    var spareLimit: Int { space.expectsGrowth && space.isRoomy ? 8 * options.maxSpares : options.maxSpares }

    /// Checks the free space, and renews the reserve. If the result is true, the caller should make a spare now and then call
    /// `spareEnded`. If the free space can't be determined, the last known state is kept.
    package func wantsSpare() -> Bool {
        // These come before the reserve, since the log can release a segment only once it writes to another.
        let lacksFiles = segments.files.count + spares.count <= options.readySpares
        guard let bytes = try? lacksFiles ? reserve.room(for: .freeing) : reserve.renew(),
            let reserved = try? disk.reservedSpace()
        else {
            return needsSpare
        }
        let budget = reserve.budget
        space.bytes = bytes
        space.isRoomy = budget.room(for: .extraSpares, in: bytes) > 0
        spares.trim(to: max(spareLimit, options.readySpares), on: disk)
        space.isTight =
            (lacksFiles ? bytes - min(bytes, reserved) : budget.room(for: .ordinary, in: bytes)) < options.segmentBytes
        space.lacksReserve = bytes < budget.reserveBytes
        if !needsSpare { space.spareFailed = false }
        return needsSpare && !space.isTight
    }

    /// Called after an attempt to make a spare; `failure` is nil if it succeeded. Throws like `adoptSpares`.
    package func spareEnded(_ failure: DiskError.Reason?) throws(EventLogError) {
        if failure != .transient { space.spareFailed = failure == .noSpace }
        if failure == .noSpace { reserve.ranShort(of: 0, for: .ordinary) }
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
            while done < writes.count {
                if try appendIfFits([writes[done]]) {
                    done += 1
                    continue
                }
                // A reset replaces the entries that wait before it, and lets the log release all of its segments.
                guard let last = writes[(done + 1)...].lastIndex(where: { $0.reset != nil }) else { break }
                var reset = writes[last]
                reset.hardState = writes[done...last].compactMap(\.hardState).last
                guard try appendIfFits([reset]) else { break }
                done = last + 1
            }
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
                guard try reserve.room(for: .ordinary) >= options.segmentBytes else {
                    throw DiskError(.noSpace, "no space is left for another log segment")
                }
                try makeSpare()
            }
        } catch {
            if error.reason == .noSpace { reserve.ranShort(of: 0, for: .ordinary) }
            throw EventLogError(error)
        }
    }

    /// The number of new segments that frames of these sizes need.
    private func segmentsNeeded(for frames: [UInt64]) -> Int {
        var used = segments.tail
        var capacity = segments.last.capacity
        var count = 0
        for frame in frames {
            if used + frame > capacity {
                count += 1
                used = UInt64(FramePrefix.byteCount + SegmentStart.byteCount)
                capacity = options.segmentBytes
            }
            used += frame
        }
        return count
    }
}
