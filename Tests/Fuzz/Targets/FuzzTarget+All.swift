extension FuzzTarget {
    /// All targets, in the order in which `Scripts/fuzz` runs them. A new one needs a file in this folder, an entry here, and a
    /// folder in `Tests/Fuzz/Corpus`.
    package static let all =
        [
            commands, requests, responses, peers, transfers, greetings, peerFacts,
            datagram, datagramSealed,
            block, blockSealed,
            segments, segmentsSealed,
            superblock, superblockSealed, patches,
            snapshot, snapshotSealed, state, stateSealed,
            backup, backupSealed,
            journal, journalSealed, journalIndex, finished, archive,
            details, detailsSealed, detailsMessage,
            json, jobJSON, texts, filter, cron, history, config,
        ] + httpBodies
}
