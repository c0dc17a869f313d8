public import BoardRules

extension JobsQuery {
    /// Creates a query for one board.
    @available(*, deprecated, message: "pass 'states' as JobStates and 'limit' as an Int")
    @_disfavoredOverload
    public init(
        board: String, states: [JobState] = [], owner: String? = nil, name: String? = nil, limit: UInt32 = 100,
        cursor: Cursor? = nil
    ) {
        self.init(board: board, states: JobStates(states), owner: owner, name: name, limit: Int(limit), cursor: cursor)
    }

    /// Only jobs in these states; empty for those on the board.
    @available(*, deprecated, message: "use 'filter'")
    public var states: [JobState] {
        get { JobState.allCases.filter(filter.states.contains) }
        set { replace(.state, with: .state(JobStates(newValue))) }
    }

    /// Only jobs that this worker has claimed.
    @available(*, deprecated, message: "use 'filter'")
    public var owner: String? {
        get { filter.terms.first { $0.field == .owner }?.value }
        set { replace(.owner, with: newValue.map { .owner($0) }) }
    }

    /// Only jobs with this name.
    @available(*, deprecated, message: "use 'filter'")
    public var name: String? {
        get { filter.terms.first { $0.field == .name }?.value }
        set { replace(.name, with: newValue.map { .name($0) }) }
    }

    /// The maximum number of jobs in the page.
    @available(*, deprecated, message: "import Jobboard, where this is an Int")
    @_disfavoredOverload
    public var limit: UInt32 {
        get { UInt32(clamping: self.BoardRules::limit) }
        set { self.BoardRules::limit = Int(newValue) }
    }

    private mutating func replace(_ field: JobFilter.Field, with term: JobFilter.Term?) {
        var terms = filter.terms.filter { $0.field != field }
        if let term { terms.append(term) }
        filter = JobFilter(terms)
    }
}

extension JobsQuery.Cursor {
    /// A cursor from its text; nil unless the text is hexadecimal, like every page's cursor.
    @available(*, deprecated, message: "import Jobboard, where this can't fail and the node checks the text")
    public init?(text: some StringProtocol) {
        guard !text.isEmpty, text.allSatisfy(\.isHexDigit) else { return nil }
        self = Self(text: String(text))
    }
}
