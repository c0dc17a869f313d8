extension StoredMessages {
    /// The texts that format 4 adds.
    static let ofFormatFour: [String] = [
        "a job must wait for 1 to % steps",
        "a signal's name",
        "a signal's value",
        "a sleep or timeout",
        "a step's name",
        "a step's value",
        "an earlier copy of this exchange had another operation in this place",
        "child % is missing",
        "give at least one step",
        "on_trash % %",
        "on_trash can't have a key",
        "on_trash can't have after or after_group",
        "on_trash can't have an on_trash of its own",
        "on_trash of job % was left out: the cluster holds its limit of jobs",
        "on_trash: %",
        "one request can record at most % steps",
        "the number of operations in an exchange",
        "the result of child % is forgotten: it was deleted",
        "two steps have the same name",
    ]
}
