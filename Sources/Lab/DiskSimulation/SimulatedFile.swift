/// One file of a `SimulatedDisk`: the content that reads see, and the content that would survive a power loss.
struct SimulatedFile {
    static let sectorBytes = 512

    /// The page cache: what reads see, apart from corruption.
    private var seen: [UInt8] = []
    /// The content on stable storage.
    private var durable: [UInt8] = []
    /// The sectors of `seen` that the next sync has to write.
    private var dirty: Set<Int> = []
    /// A sync failed: `seen` contains data that no later sync will write.
    private var lostWrites = false
    /// The flipped bits, by the offset of their byte. Writing the byte removes them.
    private var flippedBits: [Int: UInt8] = [:]

    var count: Int { seen.count }
    var isCorrupt: Bool { !flippedBits.isEmpty }

    mutating func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) {
        guard !bytes.isEmpty else { return }
        let end = offset + bytes.count
        Self.grow(&seen, to: end)
        seen.withUnsafeMutableBytes { UnsafeMutableRawBufferPointer(rebasing: $0[offset..<end]).copyMemory(from: bytes) }
        dirty.formUnion(offset / Self.sectorBytes...(end - 1) / Self.sectorBytes)
        if isCorrupt {
            for slot in offset..<end { flippedBits[slot] = nil }
        }
    }

    func read(_ range: Range<Int>) -> [UInt8] {
        var bytes = Array(seen[range])
        if isCorrupt {
            for slot in range { bytes[slot - range.lowerBound] ^= flippedBits[slot] ?? 0 }
        }
        return bytes
    }

    mutating func sync() {
        Self.grow(&durable, to: seen.count)
        for sector in dirty { copyToPlatter(range(sector)) }
        dirty.removeAll()
    }

    /// Marks the pages as clean although nothing was written (Rebello et al., table 1).
    mutating func failSync() {
        dirty.removeAll()
        lostWrites = true
    }

    /// Called when the file is opened: writes pending data, and from then on serves reads from stable storage.
    mutating func reopen() {
        sync()
        if lostWrites { seen = durable }
        lostWrites = false
    }

    /// Simulates a power loss: each sector that was not synced becomes old, new or garbage, and the file keeps its old or its new
    /// length.
    mutating func crash(using generator: inout some RandomNumberGenerator) -> CrashLoss {
        var loss = CrashLoss()
        let growth = seen.count > durable.count && generator.next() & 1 == 0
        if growth { Self.grow(&durable, to: seen.count) }
        for sector in dirty.sorted() {
            let range = range(sector).clamped(to: 0..<durable.count)
            switch generator.next() % 5 {
            case 0, 1: loss.sectors += 1
            case 2, 3: copyToPlatter(range)
            default:
                loss.garbledSectors += 1
                for slot in range { durable[slot] = UInt8(truncatingIfNeeded: generator.next()) }
            }
        }
        seen = durable
        dirty.removeAll()
        lostWrites = false
        return loss
    }

    /// Simulates a power loss; `decide` chooses the outcome for each change that was not synced.
    mutating func crash(deciding decide: (Unsynced) -> Fate) {
        if seen.count > durable.count, decide(.length) == .new { Self.grow(&durable, to: seen.count) }
        for sector in dirty.sorted() {
            let range = range(sector).clamped(to: 0..<durable.count)
            switch decide(.sector(old: durable[range], new: seen[range])) {
            case .old: break
            case .new: copyToPlatter(range)
            case .garbage(let bytes): durable.replaceSubrange(range, with: bytes)
            }
        }
        seen = durable
        dirty.removeAll()
        lostWrites = false
    }

    /// Corrupts a byte by flipping these bits.
    mutating func turn(_ mask: UInt8, ofByte slot: Int) {
        precondition(slot < seen.count, "the file has no byte \(slot)")
        let bits = (flippedBits[slot] ?? 0) ^ mask
        flippedBits[slot] = bits == 0 ? nil : bits
    }

    /// Undoes all corruption.
    mutating func restore() { flippedBits.removeAll() }

    private mutating func copyToPlatter(_ range: Range<Int>) {
        seen.withUnsafeBytes { source in
            let part = UnsafeRawBufferPointer(rebasing: source[range])
            durable.withUnsafeMutableBytes { UnsafeMutableRawBufferPointer(rebasing: $0[range]).copyMemory(from: part) }
        }
    }

    private static func grow(_ bytes: inout [UInt8], to count: Int) {
        if bytes.count < count { bytes += [UInt8](repeating: 0, count: count - bytes.count) }
    }

    private func range(_ sector: Int) -> Range<Int> {
        sector * Self.sectorBytes..<min((sector + 1) * Self.sectorBytes, seen.count)
    }
}
