package import BoardState
package import Primitives

/// Details that a backup gets from its node's memory or from the peers, since a full disk may never store them.
package struct DetailsLoan: Sendable {
    package let number: UInt64
    package let found: [LargeDetails]
    /// Set if some were not found. It tells whether their jobs still need them.
    package let state: BoardMachine?
}

extension Engine {
    mutating func searchForBackup(_ references: [DetailsReference], _ number: UInt64) {
        details.isInUse = true
        // Each search for what is lost would wait for the silent peers.
        search(references.filter { !details.repair.lost.contains($0.key) }, for: .backup(number, count: references.count))
    }

    mutating func lend(_ found: [LargeDetails], of count: Int, _ number: UInt64) {
        let loan = DetailsLoan(number: number, found: found, state: found.count < count ? state.machine.forSaving : nil)
        effects.append(.details(.lend(loan)))
    }
}
