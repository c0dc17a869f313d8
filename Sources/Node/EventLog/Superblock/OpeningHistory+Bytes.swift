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
        let last: UInt32 = bytes.integer(at: offset)
        let count: UInt32 = bytes.integer(at: offset + 4)
        guard last > 0, count <= Self.most else { return nil }
        self.init(last: last, stamps: (0..<Int(count)).map { bytes.integer(at: offset + 8 + 4 * $0) })
    }
}
