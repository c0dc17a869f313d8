extension StoredMessages {
    /// The texts that format 6 adds.
    static let ofFormatSix = ["moving results needs format 6"]
}
