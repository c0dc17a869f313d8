extension StoredMessages {
    /// The texts that format 6 adds.
    static let ofFormatSix = [
        "moving results needs format 6", "holding jobs needs format 6",
        "job % is held, since no reachable node has its details",
    ]
}
