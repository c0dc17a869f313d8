import BoardRules
import NodeEngine
import WireFormat

/// How much a node keeps of one part of the archive.
struct ArchiveLimits {
    /// 0 if it keeps nothing.
    let bytes: UInt64
    /// In milliseconds; nil from a node of 0.4.0.
    let age: UInt64?

    /// Nil if the node doesn't tell, as one of 0.4.0 that waits to join.
    init?(of node: NodeStatus, _ part: ArchivePart) {
        if let diagnostics = node.archive[part].diagnostics, diagnostics.maxBytes > 0 {
            bytes = diagnostics.maxBytes
            age = diagnostics.maxAge
        } else if let budget = node.budget(for: part) {
            bytes = budget.limit
            age = nil
        } else if node.role != .repairing || node.archive.hasDetails {
            bytes = 0
            age = nil
        } else {
            return nil
        }
    }
}

extension NodeStatus {
    func budget(for part: ArchivePart) -> BudgetReading? { budgets.first { $0.name == part.setting } }
}

extension ArchivePart {
    /// The key of the cluster file that limits its size, and the name of its budget.
    var setting: String { (self == .events ? Budget.journalBytes : Budget.finishedBytes).name }
}
