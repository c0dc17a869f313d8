/// What the node's event journal takes, and those who read old events from it.
extension Budget {
    static let journal = [journalBytes, journalQueueBytes, journalReads, journalHistories]

    package static let journalBytes = Budget(
        "journal_bytes", per: .node, 1 << 30, .bytes,
        meaning:
            "Size of the event journal on disk (`journal_bytes` in the cluster file). `refused` counts how often "
            + "events were lost.",
        whenExceeded: "The oldest events are removed.")

    package static let journalQueueBytes = Budget(
        "journal_queue_bytes", per: .node, 32 << 20, .bytes,
        meaning: "Events waiting to be written to the journal; twice as many while descriptors or memory are low.",
        whenExceeded: "Events are dropped, and watches can only start after them.")

    package static let journalReads = Budget(
        "journal_reads", per: .node, 4, .count,
        meaning: "Concurrent journal reads, each of at most 64 blocks of events.",
        whenExceeded: "Watches and history requests are queued.")

    package static let journalHistories = Budget(
        "journal_histories", per: .node, 256, .count, meaning: "History requests waiting for the journal.",
        whenExceeded: "The request is refused as `overloaded`.")
}
