import Consensus
import NodeStorage
import PeerProtocol

/// The repair of a node that lost acknowledged data. It takes no part until all peers have reported their log ends. Uses the real
/// rule, `PeerLogEnds`.
struct SearchLoss: Sendable {
    /// The term and last entry that each peer reported; nil until it did.
    private(set) var heard: [(term: Term, last: EntrySummary, members: MembersInLog)?]
    private let node: Int
    /// The state that the node continues with, once it has heard from the peers and found the blocks.
    private(set) var found: (hardState: HardState, entries: [Entry])?

    init(of node: Int, among count: Int) {
        self.node = node
        heard = Array(repeating: nil, count: count)
    }

    /// The peers that have not reported yet.
    var unheard: [Int] { heard.indices.filter { $0 != node && heard[$0] == nil } }

    mutating func hear(_ peer: Int, _ replica: Replica) {
        heard[peer] = (replica.term, replica.log.last, MembersInLog(replica.members.logged))
    }

    /// The log end that follows from the reports; nil if more are needed.
    func verdict(founders: Configuration, ofAll: Bool) -> (term: Term, last: EntrySummary)? {
        let known = Configuration(voters: heard.indices.filter { $0 == node || heard[$0] != nil }.map(SearchWorld.id))
        var logEnds = PeerLogEnds(of: SearchWorld.id(node), founders: ofAll ? founders : known, nonce: 0)
        for case (let peer, let told?) in heard.enumerated() {
            logEnds.answered(SearchWorld.id(peer), nonce: 0, term: told.term, last: told.last, members: told.members)
        }
        return logEnds.verdict
    }

    mutating func find(_ hardState: HardState, _ entries: [Entry]) {
        found = (hardState, entries)
    }

    /// No disk holds the most up-to-date log any more: it was truncated meanwhile. Ask all peers again.
    mutating func askAgain() {
        heard = Array(repeating: nil, count: heard.count)
    }

    func encode(_ names: CanonicalNames, into hash: inout CanonicalHash) {
        for (peer, told) in heard.enumerated() {
            guard let told else { continue }
            var member = CanonicalHash()
            for value in [names.nodeLabels[peer], told.term, told.last.digest.low] { member.add(value) }
            if case .logged(let logged) = told.members { member.add(logged.committed.index) }
            hash.merge(member)
        }
        hash.add(found.map { $0.hardState.term })
        hash.add(found.map { UInt64($0.entries.count) })
        hash.add(found?.entries.last?.digest.low)
    }
}
