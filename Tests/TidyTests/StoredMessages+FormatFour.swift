extension StoredMessages {
    /// The texts that format 4 adds.
    static let ofFormatFour: [String] = [
        "an earlier copy of this exchange had another operation in this place",
        "the number of operations in an exchange",
    ]
}
