import Consensus
import WireFormat

extension Engine {
    /// Blocks of the log are corrupt on disk. The node continues from memory, and the peers are asked for the blocks.
    mutating func blocksMissing(_ missing: [MissingBlock]) {
        repair.set(missing)
        effects.append(.notice(.blocksMissing(missing.count)))
        askForBlocks()
    }

    mutating func askForBlocks() {
        guard repair.isWanting else { return }
        perform(repair.tick(now: turn.now.monotonic))
    }

    mutating func receive(_ copy: BlockCopy?, of block: MissingBlock, from peer: NodeID) {
        perform(repair.received(copy, of: block, from: peer, now: turn.now.monotonic))
    }

    private mutating func perform(_ actions: [BlockRepair.Action]) {
        for action in actions {
            switch action {
            case .ask(let peer, let question): effects.append(.transfer(to: peer, question))
            case .combine(let block, let copies): effects.append(.combine(block, copies))
            }
        }
    }
}
