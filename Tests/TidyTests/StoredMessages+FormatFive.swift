extension StoredMessages {
    /// The texts that format 5 adds.
    static let ofFormatFive = [
        "max_bytes", "a claim can have % names, with % bytes in all",
        "a claim has either one name, or a list of different names",
    ]
}
