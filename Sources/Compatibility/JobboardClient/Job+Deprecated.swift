#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif
public import BoardRules

extension Job {
    /// The number of times the job was claimed.
    @available(*, deprecated, message: "import Jobboard, where this is an Int")
    @_disfavoredOverload
    public var claims: UInt32 { claimCount }

    /// The number of times the job was abandoned with a failure.
    @available(*, deprecated, message: "import Jobboard, where this is an Int")
    @_disfavoredOverload
    public var failures: UInt32 { failureCount }

    /// The job is trashed after this many failures.
    @available(*, deprecated, message: "import Jobboard, where this is an Int")
    @_disfavoredOverload
    public var maxFailures: UInt32? { rare?.values.maxFailures }

    /// The lease of claims that don't ask for one.
    @available(*, deprecated, message: "use 'lease', which is a Duration")
    public var leaseMilliseconds: UInt32? { rare?.values.leaseMilliseconds }

    /// The job's details, decoded from JSON.
    /// - Throws: `DecodingError`, also if there are no details.
    @available(*, deprecated, message: "import Jobboard, where this throws a JobboardError")
    @_disfavoredOverload
    public func details<Details: Decodable>(as type: Details.Type) throws -> Details {
        try JSONDecoder().decode(type, from: Data(details))
    }
}

extension JobState {
    /// The state's name, such as `UNCLAIMED`.
    @available(*, deprecated, renamed: "name")
    public var word: String { name }

    /// The state with this name.
    @available(*, deprecated, renamed: "init(name:)")
    public init?(word: some StringProtocol) {
        self.init(name: word)
    }
}

extension JobPriority {
    /// The priority's name, such as `VERY_HIGH`.
    @available(*, deprecated, renamed: "name")
    public var word: String { name }

    /// The priority with this name.
    @available(*, deprecated, renamed: "init(name:)")
    public init?(word: some StringProtocol) {
        self.init(name: word)
    }
}
