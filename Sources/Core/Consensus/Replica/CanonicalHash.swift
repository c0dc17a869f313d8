/// A 128-bit hash of a state, the same in every process. The exhaustive search treats two states with equal hashes as one. It
/// does not resist deliberate collisions.
package struct CanonicalHash: Hashable, Sendable, Comparable {
    package private(set) var high: UInt64 = 0x6a09_e667_f3bc_c908
    package private(set) var low: UInt64 = 0xbb67_ae85_84ca_a73b

    package init() {}

    /// Adds one value; the order of the values matters.
    package mutating func add(_ value: UInt64) {
        high = (high ^ value) &* 0x9e37_79b9_7f4a_7c15
        high ^= high >> 32
        low = (low &+ value) &* 0xc2b2_ae3d_27d4_eb4f
        low = (low << 31 | low >> 33) ^ high
    }

    package mutating func add(_ flag: Bool) {
        add(flag ? 1 : 0 as UInt64)
    }

    package mutating func add(_ value: UInt64?) {
        add(value.map { $0 &+ 1 } ?? 0)
    }

    /// Adds another hash as one value, such as one that `merge` has built from an unordered collection.
    package mutating func add(_ other: CanonicalHash) {
        add(other.high)
        add(other.low)
    }

    /// Adds a member of an unordered collection: the order of the members does not matter.
    package mutating func merge(_ member: CanonicalHash) {
        high = high &+ SplitMix64.mixed(member.high)
        low = low &+ SplitMix64.mixed(member.low)
    }

    package static func < (left: CanonicalHash, right: CanonicalHash) -> Bool {
        (left.high, left.low) < (right.high, right.low)
    }
}

/// The canonical numbers for nodes, ReadIndex nonces and reads. States that differ only in how these are numbered get equal
/// hashes.
package struct CanonicalNames: Sendable {
    /// The label of each node, from node 1 on. If all are 0, nodes are distinguished by their state alone.
    package var nodeLabels: [UInt64]
    /// The names of nonces for which a follower still awaits a reply; any other nonce counts as 0.
    package var nonces: [(nonce: UInt64, name: UInt64)] = []
    /// The name of each read, derived from the lowest index that it must see.
    package var reads: [(number: UInt64, name: UInt64)] = []

    package init(nodeLabels: [UInt64]) {
        self.nodeLabels = nodeLabels
    }

    func label(_ node: NodeID) -> UInt64 { nodeLabels[Int(node.rawValue - 1)] }

    func name(nonce: UInt64) -> UInt64 {
        nonces.first { $0.nonce == nonce }?.name ?? 0
    }

    func name(read: UInt64) -> UInt64 {
        reads.first { $0.number == read }?.name ?? 0
    }
}
