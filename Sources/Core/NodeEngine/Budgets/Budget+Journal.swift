/// What the node's event journal takes, and those who read old events from it.
extension Budget {
    static let journal = [journalBytes, journalQueueBytes, journalReads, journalHistories]

    package static let journalBytes = Budget(
        "journal_bytes", per: .node, 1 << 30, .bytes,
        meaning:
            "The event journal on disk; `journal_bytes` of the cluster file. `refused` counts how often events were lost.",
        whenExceeded: "The oldest events are removed.")

    package static let journalQueueBytes = Budget(
        "journal_queue_bytes", per: .node, 32 << 20, .bytes,
        meaning: "Events that wait to be written to the journal. As many again can wait while descriptors or memory are short.",
        whenExceeded: "Events are left out, and watches can only begin after them.")

    package static let journalReads = Budget(
        "journal_reads", per: .node, 4, .count,
        meaning: "Reads of the journal at the same time, each of 64 blocks of events at most.",
        whenExceeded: "Watches and histories wait in order.")

    package static let journalHistories = Budget(
        "journal_histories", per: .node, 256, .count, meaning: "Requests for histories that wait for the journal.",
        whenExceeded: "The request is refused as `overloaded`.")
}
