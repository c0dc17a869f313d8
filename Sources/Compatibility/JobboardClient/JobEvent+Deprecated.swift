public import BoardRules

extension JobEvent {
    /// The job's id; all zeros for an event of a whole board.
    @available(*, deprecated, message: "import Jobboard, where this is nil for an event of a whole board")
    @_disfavoredOverload
    public var job: JobID { self.BoardRules::job ?? JobID(high: 0, low: 0) }

    /// The job's name; empty for an event of a whole board.
    @available(*, deprecated, message: "import Jobboard, where this is nil for an event of a whole board")
    @_disfavoredOverload
    public var name: String { self.BoardRules::name ?? "" }
}

extension JobEvent.Kind {
    /// The kind's name, such as `LEASE_EXPIRED`.
    @available(*, deprecated, renamed: "name")
    public var word: String { name }

    /// The known kind with this number. The unused parameter keeps a call that needs no optional from being ambiguous.
    @available(*, deprecated, message: "import Jobboard, where this can't fail, and check 'isKnown'")
    public init?(rawValue: UInt8, _: Void = ()) {
        guard let kind = Self.allCases.first(where: { $0.rawValue == rawValue }) else { return nil }
        self = kind
    }
}
