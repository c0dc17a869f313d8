import BoardState
package import Consensus
package import EventLog
package import NodeEngine

/// The first data folder of each node of a cluster whose state comes from elsewhere: the state as a snapshot, and an empty log
/// after it. The clock plays no part, so the snapshots are equal even if they are written on different machines.
package struct NewFolder {
    package let state: AppliedState
    private let settings: EngineSettings
    private let membership: Membership
    /// The entry before the first one in the log.
    package let base: EntrySummary
    /// The folder already has the archive that belongs to the state.
    var hasArchive = false
    /// The folder already has the large details that belong to the state.
    var hasDetails = false

    /// `term`: above every term that the state's source has seen. `origin` identifies that source, so that no entry of the new
    /// log has the digest of an entry of any other. The state gets the newest format, and the founders as its members.
    package init(_ state: consuming AppliedState, term: Term, origin: Digest, membership: Membership, settings: EngineSettings) {
        var configuration = Configuration(voters: membership.ids.map { NodeID($0) })
        configuration.index = state.index
        configuration.format = max(state.machine.format, settings.newestFormat)
        if configuration.format >= .three {
            // Without a mark, a restored cluster is known by its generation, and still recognises the cluster that it replaces.
            configuration.mark = state.configuration?.mark ?? 0
            configuration.began = state.configuration?.began ?? 0
            if membership.generation == 0 { configuration.mark = origin.low | 1 }
        }
        if configuration.format > .one { state.configure(configuration) }
        let draft = EntryDraft(
            kind: .snapshotMark, term: term, index: state.index, time: UInt64(state.machine.now.milliseconds), firstCommand: 0,
            commandCount: 0, parent: origin, payload: [])
        base = BlockCodec.seal(draft, cluster: BlockCodec.clusterTag(settings.cluster)).summary
        self.state = state
        self.settings = settings
        self.membership = membership
    }

    /// Writes one node's folder. If that fails or is interrupted, the folder is still empty or stays marked as unfinished, and
    /// the restore can be repeated. `chance`: see `EventLog.open`. `lastStep`: called when all files exist.
    ///
    /// Precondition: `RestoreMarker.isWritable`.
    package func write(
        node: UInt64, on disk: any Disk, options: EventLogOptions, chunkBytes: Int = SnapshotContents.usualChunkBytes,
        chance: UInt16, lastStep: () throws(EventLogError) -> Void = {}
    ) throws(EventLogError) {
        try RestoreMarker.set(on: disk, keepingArchive: hasArchive, keepingDetails: hasDetails)
        do throws(EventLogError) {
            let snapshots = SnapshotService(on: disk, settings: settings, chunkBytes: chunkBytes)
            if case .snapshotUnreadable(_, let reason) = try snapshots.write(state, upTo: base) {
                throw EventLogError(.damaged, "the new snapshot can't be read back: \(reason)")
            }
            let identity = LogIdentity(cluster: settings.cluster, node: node)
            let (log, _) = try EventLog.open(
                on: disk, identity: identity, membership: membership, options: options, chance: chance)
            defer { log.close() }
            try log.raise(to: state.machine.format)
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
