/// A node's configurations, with the lists that each commit needs.
///
/// An immutable class, so that copying a replica retains one reference instead of a dozen arrays.
package final class Members: Sendable {
    package let id: NodeID
    package let logged: LoggedConfigurations
    /// The members in force, sorted. This node need not be among them.
    let all: [NodeID]
    /// The members in force, without this node.
    package let peers: [NodeID]
    /// Each set of voters, as offsets in `all`.
    private let voterSets: [[Int]]
    /// The offsets of all voters in `all`.
    let voterOffsets: [Int]
    /// The index of the uncommitted configuration; `LogIndex.max` if there is none.
    let pendingIndex: LogIndex

    init(_ id: NodeID, _ logged: LoggedConfigurations) {
        let latest = logged.latest
        let all = logged.latest.members
        self.id = id
        self.logged = logged
        self.all = all
        peers = all.filter { $0 != id }
        voterSets = latest.voterSets.map { voters in all.indices.filter { voters.contains(all[$0]) } }
        voterOffsets = all.indices.filter { latest.isVoter(all[$0]) }
        pendingIndex = logged.pending?.index ?? .max
    }

    func offset(of node: NodeID) -> Int? { all.firstIndex(of: node) }

    /// No other node is needed for a quorum.
    package var isOnlyVoter: Bool { voterOffsets.allSatisfy { all[$0] == id } }

    /// A leaving node stands until it knows that its leaving is committed: its log may be the only one that can win.
    package var mayStand: Bool { logged.latest.isVoter(id) || logged.pending?.leaving.contains(id) == true }

    /// The highest value that a quorum has reached. `peer`: the value of the member at this offset.
    ///
    /// Compares all values on each call: a scan that relied on an order maintained elsewhere once committed without a quorum
    /// (openraft#1802). Counting, unlike sorting, allocates nothing.
    func quorumValue(own: UInt64, peer: (Int) -> UInt64) -> UInt64 {
        func value(_ offset: Int) -> UInt64 { all[offset] == id ? own : peer(offset) }
        var lowest = UInt64.max
        for voters in voterSets {
            var reached: UInt64 = 0
            for voter in voters {
                let wanted = value(voter)
                if wanted > reached, voters.count(where: { value($0) >= wanted }) > voters.count / 2 { reached = wanted }
            }
            lowest = min(lowest, reached)
        }
        return lowest
    }
}
