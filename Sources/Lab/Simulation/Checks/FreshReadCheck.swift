import Consensus
import NodeEngine
import WireFormat

/// Checks that a fresh read sees every entry that any node considered committed when the read arrived.
///
/// Client histories check this too, but only for the few jobs that a read and a write happen to share.
struct FreshReadCheck {
    private struct Asked: Hashable {
        var node: Int
        var client: ClientReference
    }

    /// The number of committed entries when each read arrived. Never iterated, since a dictionary's order varies between runs.
    private var mustSee: [Asked: LogIndex] = [:]

    mutating func asked(_ request: Request, _ client: ClientReference, at node: Int, committed: Int) {
        switch request {
        case .read(_, fresh: true), .heartbeat: break
        default: return
        }
        let asked = Asked(node: node, client: client)
        // A copy of a request may get the answer to the first one, so the first one's requirement holds.
        if mustSee[asked] == nil { mustSee[asked] = LogIndex(committed) }
    }

    /// `index`: the last entry that the node had applied when it answered.
    mutating func answered(_ response: Response, _ client: ClientReference, at node: Int, index: LogIndex) throws(Violation) {
        guard let committed = mustSee[Asked(node: node, client: client)] else { return }
        switch response {
        case .job, .jobs, .owner, .history, .flow, .alive:
            guard index >= committed else {
                throw Violation("node \(node + 1) answers a fresh read at \(index), but \(committed) was committed before it")
            }
        default: return
        }
    }
}
