import Consensus

/// For each peer, the last opening of its folder that this node knows.
///
/// In a superblock, 8 bytes for each founder in the order of the membership; zeros if none is known. From format 2 on, other
/// peers follow, and their ids fill the membership's unused slots.
struct MetOpenings: Equatable {
    private(set) var all: [UInt64: OpeningMark] = [:]
    /// The peers that are not founders, the one that was noted last at the end.
    private var others: [UInt64] = []

    init() {}

    /// A peer that was not noted for the longest time is forgotten if the slots are full; a cluster file has far fewer nodes.
    mutating func note(_ opening: OpeningMark, of node: UInt64, _ membership: Membership?) {
        all[node] = opening
        guard let founders = membership?.ids, !founders.contains(node) else { return }
        others = others.filter { $0 != node } + [node]
        if founders.count + others.count > Membership.maxMembers { all[others.removeFirst()] = nil }
    }

    func write(to bytes: UnsafeMutableRawBufferPointer, at offset: Int, ids: Int, _ membership: Membership, _ format: DataFormat)
    {
        for (slot, node) in (membership.ids + (format > .one ? others : [])).enumerated() {
            guard let opening = all[node] else { continue }
            bytes.put(node, at: ids + Membership.offset(ofSlot: slot))
            bytes.put(opening.number, at: offset + 8 * slot)
            bytes.put(opening.stamp, at: offset + 8 * slot + 4)
        }
    }

    init(_ bytes: UnsafeRawBufferPointer, at offset: Int, ids: Int, _ membership: Membership) {
        for slot in 0..<Membership.maxMembers {
            let number: UInt32 = bytes.integer(at: offset + 8 * slot)
            guard number > 0 else { continue }
            let opening = OpeningMark(number: number, stamp: bytes.integer(at: offset + 8 * slot + 4))
            note(opening, of: bytes.integer(at: ids + Membership.offset(ofSlot: slot)), membership)
        }
    }
}
