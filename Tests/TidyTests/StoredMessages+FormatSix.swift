extension StoredMessages {
    /// The texts that format 6 adds.
    static let ofFormatSix = [
        "job % is held, since no reachable node has its details",
        "a hold needs a reason, and can't be combined with suspend", "a jump of the clock", "a run that has a result has ended",
        "an attempt can't be in a race", "attempts, durations, handled and hold need strict",
        "handled", "it is held: %", "message", "outcome unknown: ", "abandoned", "released", ": ", "lease expired",
        "session expired",
        "' calls its child again, although that has returned a result after the cancel",
    ]
}
