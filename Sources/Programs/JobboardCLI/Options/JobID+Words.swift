public import ArgumentParser
public import BoardRules
import WireFormat

// Parses the board's types from command line arguments. Words may be in any case, and have "-" instead of "_".

extension JobID: ExpressibleByArgument {
    /// Reads the 36-character form.
    public init?(argument: String) {
        self.init(argument)
    }
}

extension JobState: ExpressibleByArgument {
    /// Reads a word such as `claimed`.
    public init?(argument: String) {
        self.init(name: constantCase(argument))
    }

    /// All words that are accepted.
    public static var allValueStrings: [String] { allCases.map(\.name) }
    /// None: the words need no descriptions.
    public static var allValueDescriptions: [String: String] { [:] }
    /// The word for this value.
    public var defaultValueDescription: String { name }
}

extension JobPriority: ExpressibleByArgument {
    /// Reads a word such as `very-high`.
    public init?(argument: String) {
        self.init(name: constantCase(argument))
    }

    /// All words that are accepted.
    public static var allValueStrings: [String] { allCases.map(\.name) }
    /// None: the words need no descriptions.
    public static var allValueDescriptions: [String: String] { [:] }
    /// The word for this value.
    public var defaultValueDescription: String { name }
}

extension KeyConflict: ExpressibleByArgument {
    /// Reads a word such as `extend-delay`.
    public init?(argument: String) {
        self.init(name: constantCase(argument).lowercased())
    }

    /// All words that are accepted.
    public static var allValueStrings: [String] { allCases.map(\.name) }
    /// None: the words need no descriptions.
    public static var allValueDescriptions: [String: String] { [:] }
    /// The word for this value.
    public var defaultValueDescription: String { name }
}

extension JobBook: ExpressibleByArgument {
    /// Reads `UUID:NAME`.
    public init?(argument: String) {
        guard let colon = argument.firstIndex(of: ":"), let uuid = JobID(argument[..<colon]) else { return nil }
        let name = argument[argument.index(after: colon)...]
        guard !name.isEmpty else { return nil }
        self.init(uuid: uuid, name: String(name))
    }
}

extension JobTimestamp: ExpressibleByArgument {
    /// Reads an RFC 3339 time.
    public init?(argument: String) {
        guard let time = RFC3339.parse(argument) else { return nil }
        self = time
    }
}

private func constantCase(_ text: String) -> String {
    String(text.uppercased().map { $0 == "-" ? "_" : $0 })
}
