package import Consensus

/// The result of one step of the scrubber.
package struct ScrubReport: Sendable, Equatable {
    /// The number of blocks read, and their total size.
    package var blocks = 0
    package var bytes = 0
    /// The last entry that was checked; 0 if none was.
    package var through: LogIndex = 0
    /// The step reached the end of the log. The next one starts at the first entry.
    package var isRoundDone = false
    /// Corrupt blocks found in this step; they are now in `EventLog.missing`.
    package var lost: [MissingBlock] = []
}

extension EventLog {
    /// Reads and verifies the next blocks, about `maxBytes` in total, from the disk and not from the page cache. This finds
    /// corruption while other nodes still have intact copies.
    ///
    /// Unreadable or corrupt blocks are marked as missing, so that `repair` can replace them. Each round tries them again,
    /// since a read error may pass, and a sole voter has no peer to ask. Throws `disk` if data written earlier turns out to be
    /// lost; then the log accepts no more writes.
    package func scrub(maxBytes: Int) throws(EventLogError) -> ScrubReport {
        var report = ScrubReport()
        try refuseIfPoisoned()
        var source: (number: UInt32, isPatch: Bool, file: FileID)?
        nextScrubbed = max(nextScrubbed, state.base.index + 1)
        while report.bytes < maxBytes, nextScrubbed <= state.last.index {
            let index = nextScrubbed
            nextScrubbed += 1
            report.through = index
            // A step either finds blocks again or loses some, so callers can tell a change by the number of missing blocks.
            if report.lost.isEmpty, let suspect = holes.suspects[index] {
                report.bytes += Int(suspect.location.length)
                if reclaim(index) { break }
            }
            guard let slot = state.slot(of: index), let digest = slot.digest, let location = slot.location else { continue }
            if source?.number != location.segment || source?.isPatch != location.isPatch {
                source = (location.segment, location.isPatch, try refresh(location))
            }
            guard let file = source?.file else { continue }
            report.blocks += 1
            report.bytes += Int(location.length)
            if !isWhole(digest, location, in: file) {
                markMissing(index)
                report.lost.append(MissingBlock(index: index, digest: digest))
            }
        }
        if nextScrubbed > state.last.index {
            report.isRoundDone = true
            nextScrubbed = 0
        }
        return report
    }

    /// Makes reads of the file return what is on the disk.
    ///
    /// This syncs the file. A failure is treated like a failed sync after a write, since it may concern data that the log has
    /// written.
    private func refresh(_ location: BlockLocation) throws(EventLogError) -> FileID {
        do {
            let file = try files.source(of: location).file
            try disk.refresh(file)
            return file
        } catch {
            poison = error.description
            throw EventLogError(error)
        }
    }

    private func isWhole(_ digest: Digest, _ location: BlockLocation, in file: FileID) -> Bool {
        guard let bytes = try? disk.read(file, at: UInt64(location.offset), count: Int(location.length)) else { return false }
        return bytes.withUnsafeBytes { bytes in
            guard case .success(let (_, found)) = BlockCodec.verify(bytes, cluster: cluster) else { return false }
            return found == digest
        }
    }
}
