import Consensus
import DiskSimulation
import EventLog

/// Checks the recovery of any folder: opening agrees with scanning, a refusal changes nothing, all damage is reported, and an
/// opened log can be read, continued and opened again.
enum LogRecovery {
    static func check(_ disk: SimulatedDisk) {
        let report = try? EventLog.scan(disk) { _ in true }
        var identity = report?.identity ?? LogFolderMaker.identity
        // Segments without a superblock don't contain the cluster's name.
        if report?.isSuperblockWhole == false, identity.cluster != Digests.cluster { identity.cluster = Digests.cluster }
        let writes = disk.counters.writes
        let input = disk.copy()
        guard let (log, recovery) = try? EventLog.open(on: disk, identity: identity, options: LogFolderMaker.options) else {
            hold(disk.counters.writes == writes, "a refused folder was changed")
            hold(report == nil || report?.identity != identity, "a folder that can be read was refused")
            return
        }
        guard let report else { fatalError("broken promise: a folder that can't be scanned was opened") }
        hold(recovery.last == report.last && recovery.base == report.base, "opening and scanning differ")
        hold(recovery.hardState == report.hardState && recovery.commit == report.commit, "votes or commit differ")
        hold(recovery.damage == report.damage && recovery.torn == report.torn, "damage differs")
        let isWhole = recovery.missing == nil && !recovery.isEndLost && !recovery.isHardStateLost
        hold((recovery.damage == nil) == isWhole, "damage is not reported, or reported without a reason")
        checkEntries(log, recovery)
        carryOn(log, recovery, on: disk, identity: identity, input: input)
    }

    /// Every entry can be read or is reported as missing.
    private static func checkEntries(_ log: EventLog, _ recovery: EventLog.Recovery) {
        let first = recovery.base.index + 1
        let last = recovery.last.index
        let held = recovery.base.index + UInt64(recovery.entries.count)
        hold(held + UInt64(recovery.afterFirstHole.count) == last, "\(held) entries of \(last)")
        hold(recovery.commit <= held, "a commit beyond what can be read")
        if !recovery.entries.isEmpty {
            let read = try? log.read(from: first, through: last, maxBytes: .max)
            hold(read?.map(\.summary) == recovery.entries, "recovered entries can't be read")
        }
        hold((try? log.scrub(maxBytes: .max))?.lost.isEmpty == true, "recovered entries can't be read again")
        guard let missing = recovery.missing else { return hold(held == last, "entries are missing but not reported") }
        hold(!missing.wanted.isEmpty, "missing entries that no peer can be asked for")
        for offset in recovery.afterFirstHole.indices.prefix(100) {
            let index = held + UInt64(offset) + 1
            do {
                let entry = try log.read(from: index, through: index, maxBytes: 0).first
                hold(entry?.digest == missing.digest(at: index) && !missing.isMissing(index), "entry \(index) has another digest")
            } catch {
                hold(error.code == .missing && missing.isMissing(index), "\(error)")
            }
        }
    }

    private static func carryOn(
        _ log: EventLog, _ recovery: EventLog.Recovery, on disk: SimulatedDisk, identity: LogIdentity, input: SimulatedDisk
    ) {
        let last = recovery.last
        let entry = BlockCodec.seal(
            EntryDraft(
                kind: .tick, term: last.term, index: last.index + 1, time: last.time, firstCommand: last.nextCommand,
                commandCount: 0, parent: last.digest, payload: []), cluster: log.cluster)
        let write = LogWrite(number: 1, hardState: nil, truncateFrom: nil, entries: [entry], commit: recovery.commit)
        hold((try? log.append([write])) != nil, "an opened log accepts no entry")
        log.close()
        guard let second = reopened(disk, identity, input: input, releasing: recovery.commit) else { return }
        // Entries below a missing one are only assumed, so the second opening may correct them.
        if recovery.missing == nil {
            hold(second.entries == recovery.entries + [entry.summary], "the second opening finds other entries")
        }
        hold(second.last == entry.summary, "the second opening finds another end")
        hold(second.hardState == recovery.hardState, "the second opening finds another vote")
        hold(
            second.isEndLost == recovery.isEndLost && second.isHardStateLost == recovery.isHardStateLost,
            "lost data is no longer reported")
        hold(second.incarnation == recovery.incarnation + 1, "the second opening has a wrong incarnation")
        guard let third = reopened(disk, identity, input: input) else { return }
        let released = max(recovery.commit, recovery.base.index)
        hold(third.last == second.last && third.base.index <= released, "too much was released")
    }

    /// Opens the log again and releases segments up to `index`. nil if the log has reached the largest possible index, or a
    /// newer version's frame that `input` had beyond its end.
    ///
    /// Ignores torn tails: the remains of an old frame in a reused segment may look like one.
    private static func reopened(
        _ disk: SimulatedDisk, _ identity: LogIdentity, input: SimulatedDisk, releasing index: LogIndex = 0
    ) -> EventLog.Recovery? {
        do {
            let (log, recovery) = try EventLog.open(on: disk, identity: identity, options: LogFolderMaker.options)
            defer { log.close() }
            checkEntries(log, recovery)
            try log.release(through: index)
            return recovery
        } catch {
            if error.code == .newer, hasNewerFrame(input) { return nil }
            hold(error.code == .damaged && error.description.hasSuffix("which no valid log allows"), "not opened again: \(error)")
            return nil
        }
    }

    /// Whether one starts on any page. A scan looks only where the log may continue, so each page gets a folder of its own.
    private static func hasNewerFrame(_ disk: SimulatedDisk) -> Bool {
        let segments = ((try? disk.list()) ?? []).filter { $0.hasPrefix("segment-") }.compactMap(disk.contents)
        for segment in segments {
            for start in stride(from: 0, to: segment.count, by: LogFolderMaker.pageBytes) {
                let folder = LogFolderMaker.folder(superblock: LogFolderMaker.superblock, segments: Array(segment[start...]))
                do {
                    _ = try EventLog.scan(folder) { _ in true }
                } catch {
                    if error.code == .newer { return true }
                }
            }
        }
        return false
    }
}
