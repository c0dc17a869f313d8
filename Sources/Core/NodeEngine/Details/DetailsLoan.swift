package import BoardState
package import Primitives

/// Details that a backup needs and the node's files lack. They come from memory or from peers, since a full disk may never store
/// them.
package struct DetailsLoan: Sendable {
    package let number: UInt64
    package let found: [LargeDetails]
    /// Set if some details were not found, so that the backup can check whether any job still needs them.
    package let state: BoardMachine?
}

extension Engine {
    mutating func searchForBackup(_ references: [DetailsReference], _ number: UInt64) {
        details.isInUse = true
        // Details that are known to be lost are skipped, since each search for them would wait for the silent peers.
        search(references.filter { !details.repair.lost.contains($0.key) }, for: .backup(number, count: references.count))
    }

    mutating func lend(_ found: [LargeDetails], of count: Int, _ number: UInt64) {
        let loan = DetailsLoan(number: number, found: found, state: found.count < count ? state.machine.forSaving : nil)
        effects.append(.details(.lend(loan)))
    }
}
