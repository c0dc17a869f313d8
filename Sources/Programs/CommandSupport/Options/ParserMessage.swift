/// Reads ArgumentParser's messages, since its error types are internal. If another version words them differently, users get
/// its message without our hints, and have to write ids and numbers in full.
enum ParserMessage {
    /// A value that the parser has refused.
    struct Refusal {
        var value: String
        /// Such as `--delay`; nil for a positional argument.
        var option: String?
        /// What help calls the value, such as `duration`.
        var valueName: String
    }

    /// Reads "The value '5x' is invalid for '--delay <duration>'".
    static func refusal(in message: String) -> Refusal? {
        message.firstMatch(of: /(?s)The value '(.*)' is invalid for '(?:(\S*) (?:.* )?)?<(.+)>'$/).map {
            Refusal(value: String($0.1), option: $0.2.map { String($0) }, valueName: String($0.3))
        }
    }

    /// The pointer to the right help in "See 'jobboard claim --help' for more information."
    static func quotedHelp(in message: String) -> Substring? {
        message.firstRange(of: /'jobboard[a-z -]* --help'/).map { message[$0] }
    }

    /// Whether the message of the parser, or of a command's `validate`, is about the option with this long name.
    static func mentions(_ option: String, in message: String) -> Bool { message.contains("--\(option)") }
}
