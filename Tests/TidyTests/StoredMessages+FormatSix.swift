extension StoredMessages {
    /// The texts that format 6 adds.
    static let ofFormatSix = [
        "moving results needs format 6", "holding jobs needs format 6",
        "job % is held, since no reachable node has its details",
        "a hold needs a reason, and can't be combined with suspend", "a jump of the clock", "a run that has a result has ended",
        "a test clock needs format 6", "an attempt can't be in a race", "attempts, durations, handled and hold need strict",
        "handled", "it is held: %", "message", "outcome unknown: ", "abandoned", "released", ": ", "lease expired",
        "session expired", "the filter running>= needs format 6; upgrade all nodes and run 'jobboard upgrade finalize'",
        "' calls its child again, although that has returned a result after the cancel",
    ]
}
