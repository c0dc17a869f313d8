extension FuzzTarget {
    /// All targets, in the order in which `Scripts/fuzz` runs them.
    package static let all = [
        commands, requests, responses, peers, transfers, greetings, peerFacts,
        datagram, datagramSealed,
        block, blockSealed,
        segments, segmentsSealed,
        superblock, superblockSealed, patches,
        snapshot, snapshotSealed, state, stateSealed,
        backup, backupSealed,
        journal, journalSealed, journalIndex, finished, archive,
        json, jobJSON, texts, filter, cron, history, config,
    ]
}
