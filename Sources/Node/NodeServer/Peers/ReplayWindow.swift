/// Distinguishes a sender's new datagrams from repeated ones, as IPsec does (RFC 4303, section 3.4.3).
struct ReplayWindow: Sendable {
    private static let width: UInt64 = 1024

    private var epoch: UInt64?
    private var highest: UInt64 = 0
    /// Whether each of the last `width` counters was seen; a counter's offset is its value modulo `width`.
    private var seen = [Bool](repeating: false, count: Int(width))

    /// Notes a counter of the sender's epoch. Returns false if it was seen before, or is too old to tell.
    mutating func accept(epoch sender: UInt64, counter: UInt64) -> Bool {
        if sender != epoch {
            epoch = sender
            highest = 0
            seen = [Bool](repeating: false, count: Int(Self.width))
        }
        guard counter > 0 else { return false }
        if counter > highest {
            let fresh = min(counter - highest, Self.width)
            for step in 0..<fresh { seen[Int((counter - step) % Self.width)] = false }
            highest = counter
        } else if highest - counter >= Self.width {
            return false
        }
        let offset = Int(counter % Self.width)
        guard !seen[offset] else { return false }
        seen[offset] = true
        return true
    }
}
