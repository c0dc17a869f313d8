public import ArgumentParser
public import BoardRules
import WireFormat

// Parses the board's types from command line arguments.

extension JobID: ExpressibleByArgument {
    /// Reads a uuid.
    public init?(argument: String) {
        self.init(spelled: argument)
    }
}

extension JobState: ExpressibleByArgument {}
extension JobPriority: ExpressibleByArgument {}
extension KeyConflict: ExpressibleByArgument {}
extension FailedDependency: ExpressibleByArgument {}
extension GroupPolicy.Order: ExpressibleByArgument {}
extension Schedule.Overlap: ExpressibleByArgument {}
extension Schedule.CatchUp: ExpressibleByArgument {}
extension BoardSettings.RetryOrder: ExpressibleByArgument {}

extension ExpressibleByArgument where Self: NamedCase & RawRepresentable, RawValue == UInt8 {
    /// Reads a word such as `very-high`.
    public init?(argument: String) {
        self.init(spelled: argument)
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
        guard let colon = argument.firstIndex(of: ":"), let uuid = JobID(spelled: argument[..<colon]) else { return nil }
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
