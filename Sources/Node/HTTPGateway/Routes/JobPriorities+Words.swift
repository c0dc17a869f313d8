import BoardRules

extension JobPriorities {
    /// The priorities with these names. Schemas have admitted no others.
    init(words: [String]) { self.init(words.compactMap { JobPriority(spelled: $0) }) }
}
