package import NIOCore
import WireFormat

/// Counts wrong tokens by address. Tokens can't be guessed, so this only slows down clients that retry without a pause. It never
/// refuses a valid token, which would let one bad client lock out all others behind its proxy.
package struct FailedLogins<Address: Hashable> {
    private var counts: [Address: Int] = [:]
    private var windowEnd = NIODeadline.distantPast
    /// Failures from all addresses in the current window.
    package private(set) var recent = 0
    package private(set) var delayed: UInt64 = 0

    package init() {}

    /// The most failures from one address in the current window.
    package func most(at now: NIODeadline) -> Int { now < windowEnd ? counts.values.max() ?? 0 : 0 }

    /// Returns how long to delay the refusal.
    package mutating func add(from address: Address, at now: NIODeadline) -> TimeAmount? {
        if now >= windowEnd {
            counts = [:]
            recent = 0
            windowEnd = now + .seconds(Int64(SecurityLimits.failedLoginSeconds))
        }
        recent += 1
        // Addresses that don't fit into the table are treated as over the limit.
        if counts.count < 4096 || counts[address] != nil { counts[address, default: 0] += 1 }
        guard counts[address] ?? .max > SecurityLimits.failedLogins else { return nil }
        delayed += 1
        return .milliseconds(Int64(SecurityLimits.failedLoginDelayMilliseconds))
    }
}

extension FailedLogins: Sendable where Address: Sendable {}
