import BoardState
import Consensus
package import EventLog
package import NodeEngine

/// The first state of a cluster that is restored from a backup. Each node gets a data folder with that state as a snapshot, and
/// an empty log after it. The clock plays no part, so the snapshots are equal although they are written on different machines.
package struct RestoredCluster {
    package private(set) var state: AppliedState
    private let settings: EngineSettings
    private let membership: Membership
    /// The entry before the first one in the log.
    private let base: EntrySummary

    /// The `Generation.mark` for restoring this backup, as far as it was replayed, into this cluster.
    package static func mark(of backup: borrowing BackupReplay.Contents, cluster: String, voters: [UInt64]) -> UInt64 {
        let target = "\(backup.state.index) \(backup.state.machine.lastPosition) \(voters.sorted()) \(cluster)"
        return Generation.mark(of: backup.digest + target.utf8)
    }

    /// The index of the last entry in a folder that was restored from this backup and has not served yet.
    package static func baseIndex(after backup: borrowing BackupReplay.Contents) -> UInt64 { backup.state.index + 1 }

    /// Nil if the generation is not above the backup's own generation, positions and fences.
    package init?(_ backup: consuming BackupReplay.Contents, settings: EngineSettings, voters: [UInt64], generation: Generation) {
        guard generation.number > max(backup.header.generation, backup.state.machine.highestCounter) else { return nil }
        self.settings = settings
        membership = Membership(voters: voters, generation: generation.number)
        // With the generation as its parent, no entry of this log has the digest of an entry of any other.
        let draft = EntryDraft(
            kind: .snapshotMark, term: backup.header.last.term + 1, index: Self.baseIndex(after: backup),
            time: UInt64(backup.state.machine.now.milliseconds), firstCommand: 0, commandCount: 0,
            parent: Digest(high: generation.number, low: 0), payload: [])
        base = BlockCodec.seal(draft, cluster: BlockCodec.clusterTag(settings.cluster)).summary
        state = backup.state
        state.beginGeneration(generation.number, at: base.index)
    }

    /// Writes one node's folder. If that fails or is interrupted, the folder is still empty or stays marked as unfinished, and
    /// the call can be repeated. `chance`: see `EventLog.open`. `lastStep`: called when all files exist.
    ///
    /// Precondition: `RestoreMarker.isWritable`.
    package func write(
        node: UInt64, on disk: any Disk, options: EventLogOptions, chunkBytes: Int = SnapshotContents.usualChunkBytes,
        chance: UInt16, lastStep: () throws(EventLogError) -> Void = {}
    ) throws(EventLogError) {
        try RestoreMarker.set(on: disk)
        do throws(EventLogError) {
            let snapshots = SnapshotService(on: disk, settings: settings, chunkBytes: chunkBytes)
            if case .snapshotUnreadable(_, let reason) = try snapshots.write(state, upTo: base) {
                throw EventLogError(.damaged, "the new snapshot can't be read back: \(reason)")
            }
            let identity = LogIdentity(cluster: settings.cluster, node: node)
            let (log, _) = try EventLog.open(
                on: disk, identity: identity, membership: membership, options: options, chance: chance)
            defer { log.close() }
            let hardState = HardState(term: base.term, vote: nil)
            try log.append(
                [LogWrite(number: 0, hardState: hardState, truncateFrom: nil, reset: base, entries: [], commit: base.index)])
            try lastStep()
        } catch {
            // Frees the space again.
            try? RestoreMarker.set(on: disk)
            throw error
        }
        try RestoreMarker.clear(on: disk)
    }
}
