package import Consensus

/// The founders of a cluster: its first voters. With the generation they identify it in data folders and handshakes, however its
/// members change. Doesn't include hosts, ports, timing or memory limits, which may be changed node by node.
package struct Membership: Sendable, Equatable {
    package enum Role: UInt8, Sendable {
        case voter = 1
    }

    package struct Member: Sendable, Equatable {
        package var id: UInt64
        package var role: Role

        package init(id: UInt64, role: Role = .voter) {
            self.id = id
            self.role = role
        }
    }

    /// The number of members that fit in the superblock.
    package static let maxMembers = 64

    /// This version allows only one value for each of the next two.
    package var shard: UInt32 { 0 }
    /// The number of the configuration; 0 is the one in the cluster file.
    package var configuration: UInt64 { 0 }
    /// 0 unless the cluster was restored from a backup; see `Generation`. Cluster files don't have it.
    package var generation: UInt64
    /// In ascending order of id, without duplicates, never empty.
    package let members: [Member]

    package init(voters: some Sequence<UInt64>, generation: UInt64 = 0) {
        self.generation = generation
        let ids = Set(voters).sorted()
        invariant(!ids.isEmpty && ids.count <= Self.maxMembers, "\(ids.count) members")
        members = ids.map { Member(id: $0) }
    }

    package var ids: [UInt64] { members.map(\.id) }

    /// Equal on all nodes of a cluster.
    package func digest(cluster: UInt64) -> Digest {
        var bytes = [UInt8](repeating: 0, count: 36 + members.count * 9)
        return bytes.withUnsafeMutableBytes { all in
            all.put(UInt32(0x3172_626d), at: 0)  // "mbr1"
            all.put(cluster, at: 4)
            all.put(generation, at: 12)
            all.put(shard, at: 20)
            all.put(configuration, at: 24)
            all.put(UInt32(members.count), at: 32)
            for (slot, member) in members.enumerated() {
                all.put(member.id, at: 36 + slot * 9)
                all[36 + slot * 9 + 8] = member.role.rawValue
            }
            return Hashing.digest(UnsafeRawBufferPointer(all))
        }
    }

    /// "node 1" or "nodes 1, 2, 3".
    package var words: String {
        (members.count == 1 ? "node " : "nodes ") + members.map { "\($0.id)" }.joined(separator: ", ")
    }
}

/// The encoding in a superblock; zeros if there is not a membership:
///
///     0  shard (4), role (1): the node's own, zero (3)    24  zero (8)
///     8  configuration                                    32  count
///     16 generation                                       40  for each: id, role (1), zero (7)
extension Membership {
    static let byteCount = offset(ofSlot: maxMembers)

    static func offset(ofSlot slot: Int) -> Int { 40 + slot * 16 }

    func write(to bytes: UnsafeMutableRawBufferPointer, at offset: Int) {
        bytes.put(shard, at: offset)
        bytes[offset + 4] = Role.voter.rawValue
        bytes.put(configuration, at: offset + 8)
        bytes.put(generation, at: offset + 16)
        bytes.put(UInt64(members.count), at: offset + 32)
        for (slot, member) in members.enumerated() {
            bytes.put(member.id, at: offset + 40 + slot * 16)
            bytes[offset + 40 + slot * 16 + 8] = member.role.rawValue
        }
    }

    /// Nil if there is none. A value that this version doesn't know is not detected here: the caller compares the bytes.
    init?(_ bytes: UnsafeRawBufferPointer, at offset: Int) {
        let count: UInt64 = bytes.integer(at: offset + 32)
        guard (1...UInt64(Self.maxMembers)).contains(count) else { return nil }
        self.init(
            voters: (0..<Int(count)).map { bytes.integer(at: offset + 40 + $0 * 16) }, generation: bytes.integer(at: offset + 16))
    }
}
