import BoardRules

/// The budgets of the node's archive, and of the requests that read it.
extension Budget {
    static let journal = [journalBytes, finishedBytes, pinnedJobs, journalQueueBytes, journalReads, journalHistories]

    package static let journalBytes = Budget(
        "journal_bytes", per: .node, 1 << 30, .bytes,
        meaning:
            "Size of the event journal on disk (`journal_bytes` in the cluster file). `refused` counts how often "
            + "a file could not be read or written.",
        whenExceeded: "The oldest events are removed.")

    package static let finishedBytes = Budget(
        "finished_bytes", per: .node, 1 << 30, .bytes,
        meaning:
            "Size of the finished jobs on disk (`finished_bytes` in the cluster file; by default a tenth of the disk if that is "
            + "more). `refused` counts how often a file could not be read or written.",
        whenExceeded: "The oldest jobs are removed.")

    package static let pinnedJobs = Budget(
        "pinned_jobs", per: .cluster, BoardLimits().pinnedJobs, .count,
        meaning: "Complete jobs that stay in memory only for their dependants, on the board that has the most; at most 1 GiB.",
        whenExceeded: "Trashed dependants lose theirs; then that board's posts are refused as `quota_exceeded`.")

    package static let journalQueueBytes = Budget(
        "journal_queue_bytes", per: .node, 32 << 20, .bytes,
        meaning:
            "Events or finished jobs that wait for the archive's disk, whichever are more. `refused` counts dropped pages.",
        whenExceeded:
            "Unless a majority is below half of it, posts and consumes are refused as `overloaded`. "
            + "At twice as much, the node drops what a majority has synced, and later copies that from its peers.")

    package static let journalReads = Budget(
        "journal_reads", per: .node, 4, .count,
        meaning: "Concurrent journal reads, each of at most 64 blocks of events.",
        whenExceeded: "Watches and history requests are queued.")

    package static let journalHistories = Budget(
        "journal_histories", per: .node, 256, .count, meaning: "Requests for histories and finished jobs that wait for the disk.",
        whenExceeded: "The request is refused as `overloaded`.")
}
