/// How much of one budget a node uses. The table of budgets in `NodeEngine` defines them and their limits.
package struct BudgetReading: Sendable, Equatable {
    /// The name in the table of budgets.
    package var name: String
    package var used: UInt64
    package var limit: UInt64
    /// How often something was refused or dropped because of this budget since the node's process began.
    package var refused: UInt64

    package init(name: String, used: UInt64, limit: UInt64, refused: UInt64 = 0) {
        self.name = name
        self.used = used
        self.limit = limit
        self.refused = refused
    }
}
