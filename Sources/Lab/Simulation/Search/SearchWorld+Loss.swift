import Consensus
import NodeStorage

extension SearchWorld {
    mutating func forget(_ node: Int, keeping kept: Int) {
        spent.losses += 1
        disks[node].forget(keeping: kept)
        record.forgetReads(of: node)
        replicas[node] = started(node)
        losses[node] = SearchLoss(of: node, among: size)
    }

    /// Peers report what their processes know, even if it is not durable yet.
    mutating func hear(_ node: Int, from peer: Int) {
        losses[node]!.hear(peer, replicas[peer])
        guard let verdict = losses[node]!.verdict(founders: founders, ofAll: !bounds.learnsFromOne) else { return }
        guard let entries = blocks(through: verdict.last) else { return losses[node]!.askAgain() }
        // Skip terms from the reported ones on, since this disk lost its own term. A real node skips more terms than can ever
        // have been used. Here it is enough to skip as many as the node can have started elections in.
        let termSkip = bounds.skipsNoTerms ? 0 : Term(bounds.timeouts)
        let state = PeerLogEnds.hardState(
            known: HardState(term: 0, vote: nil), reportedTerm: verdict.term, termSkip: termSkip)
        losses[node]!.find(bounds.votesAgain ? HardState(term: state.term, vote: nil) : state, entries)
    }

    /// Takes the blocks from any disk that has them.
    private func blocks(through last: EntrySummary) -> [Entry]? {
        guard last.index > 0 else { return [] }
        for disk in disks {
            let entries = disk.readable(from: 1)
            guard entries.count >= Int(last.index), entries[Int(last.index) - 1].digest == last.digest else { continue }
            return Array(entries.prefix(Int(last.index)))
        }
        return nil
    }

    mutating func comeBack(_ node: Int) {
        guard let found = losses[node]?.found else { preconditionFailure("node \(node + 1) has not heard from enough peers") }
        coverage.returns += 1
        losses[node] = nil
        disks[node].restore(found.hardState, found.entries)
        replicas[node] = started(node)
    }
}
