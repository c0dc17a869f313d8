import Consensus

/// The encoding in a superblock: the number of the newest opening (4 bytes), the number of remembered openings (4), and the
/// `stamp` of each (4 each).
extension OpeningHistory {
    func write(to bytes: UnsafeMutableRawBufferPointer, at offset: Int) {
        bytes.put(last, at: offset)
        let stamps = stamps
        bytes.put(UInt32(stamps.count), at: offset + 4)
        for (slot, stamp) in stamps.enumerated() { bytes.put(stamp, at: offset + 8 + 4 * slot) }
    }

    /// Nil if there is none.
    init?(_ bytes: UnsafeRawBufferPointer, at offset: Int) {
        let (last, count): (UInt32, UInt32) = (bytes.integer(at: offset), bytes.integer(at: offset + 4))
        guard last > 0, count <= Self.most else { return nil }
        self.init(last: last, stamps: (0..<Int(count)).map { bytes.integer(at: offset + 8 + 4 * $0) })
    }
}

/// For each other node, the last opening of its folder that this node knows. In a superblock, 8 bytes for each member in the
/// order of the membership; zeros if none is known.
struct MetOpenings: Equatable {
    var all: [UInt64: OpeningMark] = [:]

    func write(to bytes: UnsafeMutableRawBufferPointer, at offset: Int, _ membership: Membership) {
        for (slot, member) in membership.members.enumerated() {
            guard let opening = all[member.id] else { continue }
            bytes.put(opening.number, at: offset + 8 * slot)
            bytes.put(opening.stamp, at: offset + 8 * slot + 4)
        }
    }

    init() {}

    init(_ bytes: UnsafeRawBufferPointer, at offset: Int, _ membership: Membership) {
        for (slot, member) in membership.members.enumerated() {
            let number: UInt32 = bytes.integer(at: offset + 8 * slot)
            guard number > 0 else { continue }
            all[member.id] = OpeningMark(number: number, stamp: bytes.integer(at: offset + 8 * slot + 4))
        }
    }
}
