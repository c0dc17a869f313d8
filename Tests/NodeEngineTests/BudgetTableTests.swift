import NodeEngine
import Testing

@Suite struct BudgetTableTests {
    @Test func `every budget has a name of its own, a limit and two sentences`() {
        #expect(Set(Budget.all.map(\.name)).count == Budget.all.count)
        for budget in Budget.all {
            #expect(budget.name.allSatisfy { $0 == "_" || $0.isLowercase && $0.isASCII }, "\(budget.name)")
            #expect(budget.limit > 0, "\(budget.name)")
            #expect(budget.meaning.hasSuffix(".") && budget.whenExceeded.hasSuffix("."), "\(budget.name)")
        }
    }
}
