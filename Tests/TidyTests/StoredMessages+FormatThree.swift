extension StoredMessages {
    /// The texts that format 3 adds.
    static let ofFormatThree: [String] = [
        "%",
        "a finished job is purged by its outline",
        "a post can name only the positions of after",
        "max_run",
        "max_run exceeded",
        "max_run must be at least 1 ms",
        "only 'restore' and 'retry' can include dependants",
        "superseded by a later run",
        "the checkpoint",
        "the time of a finished job",
    ]
}
