import WireFormat

/// A metric that has a line for each budget.
struct BudgetSeries: Sendable {
    static let used = BudgetSeries(
        name: "budget_used", kind: "gauge", help: "How much of a budget is in use; see Docs/Budgets.md."
    ) { $0.used }
    static let limit = BudgetSeries(name: "budget_limit", kind: "gauge", help: "The limit of a budget.") { $0.limit }
    static let refused = BudgetSeries(
        name: "budget_refused_total", kind: "counter", help: "How often something was refused or dropped because of a budget."
    ) { $0.refused }

    let name: String
    let kind: String
    let help: String
    let value: @Sendable (BudgetReading) -> UInt64
}
