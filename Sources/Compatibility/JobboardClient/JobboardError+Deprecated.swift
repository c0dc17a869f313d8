public import BoardRules

extension JobboardError {
    /// Whether the request was applied.
    @available(*, deprecated, renamed: "JobboardError.Outcome")
    public typealias Effect = Outcome
}

extension JobboardError.Outcome {
    /// The outcome's name, such as `not_applied`.
    @available(*, deprecated, renamed: "name")
    public var word: String { name }
}
