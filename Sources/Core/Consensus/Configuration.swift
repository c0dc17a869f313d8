/// The voters of a cluster.
package struct Configuration: Sendable, Equatable {
    /// Sorted by id.
    package let voters: [NodeID]

    package init(voters: [NodeID]) {
        invariant(!voters.isEmpty && voters.count <= 64, "a cluster has 1 to 64 voters, not \(voters.count)")
        invariant(Set(voters).count == voters.count, "a node may stand in the list of voters only once")
        self.voters = voters.sorted()
    }

    /// The number of voters that make a majority.
    package var majority: Int { voters.count / 2 + 1 }

    package func contains(_ node: NodeID) -> Bool {
        voters.contains(node)
    }

    /// The voter's index in `voters`.
    func voterIndex(of node: NodeID) -> Int? {
        voters.firstIndex(of: node)
    }

    /// The highest value that a majority of the voters has reached. `values` has one value per voter.
    ///
    /// Sorts all values on each call: a scan that relied on an order maintained elsewhere once committed without a quorum
    /// (openraft#1802).
    func quorumValue(_ values: [UInt64]) -> UInt64 {
        invariant(values.count == voters.count, "one value a voter")
        return values.sorted(by: >)[majority - 1]
    }
}

/// A set of voters, as a bit mask of their indexes in `Configuration.voters`.
struct VoterSet: Sendable, Equatable {
    private(set) var bits: UInt64 = 0

    mutating func insert(voterIndex: Int) {
        bits |= 1 << UInt64(voterIndex)
    }

    var count: Int { bits.nonzeroBitCount }
}
