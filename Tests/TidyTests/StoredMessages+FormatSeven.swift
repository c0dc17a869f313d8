extension StoredMessages {
    /// The texts that format 7 adds.
    static let ofFormatSeven = ["(erased)"]
}
