import NIOConcurrencyHelpers
import WireFormat

/// What the gateway counts of itself.
final class GatewayMeters: Sendable {
    struct Counts: Sendable {
        var connections = 0
        /// Those of them that can't stay.
        var surplus = 0
        /// Those that can, by the client's address.
        var addresses: [String: Int] = [:]
        var bodyBytes = 0
        var refusedConnections: UInt64 = 0
        var refusedBodies: UInt64 = 0
        var failedHandshakes: UInt64 = 0
        /// On a port that has TLS; health checks don't count.
        var plainRequests: UInt64 = 0
        /// How long requests took, by the route's operation; waits and streams are not in it, since they last as long as the
        /// client wants.
        var operations: [String: TimeHistogram] = [:]
        /// By status.
        var answers: [Int: UInt64] = [:]
    }

    private let counts = NIOLockedValueBox(Counts())

    var reading: Counts { counts.withLockedValue { $0 } }

    func answered(_ status: Int, operation: String?, microseconds: UInt64) {
        counts.withLockedValue { counts in
            counts.answers[status, default: 0] += 1
            guard let operation else { return }
            counts.operations[operation, default: TimeHistogram()].add(microseconds: microseconds)
        }
    }

    func failedHandshake() { counts.withLockedValue { $0.failedHandshakes += 1 } }

    func plainRequest() { counts.withLockedValue { $0.plainRequests += 1 } }

    /// Counts a connection.
    /// - Returns: whether it can stay. From nine tenths of the limit on, an address that has more than half of it gets no further
    ///   ones, so that a single client doesn't lock out all others. Earlier it may be a proxy with many clients behind it.
    func connected(from address: String, limit: Int) -> Bool {
        counts.withLockedValue { counts in
            counts.connections += 1
            let own = counts.addresses[address, default: 0] + 1
            let canStay = counts.connections - counts.surplus <= (own > limit / 2 ? limit - limit / 10 : limit)
            if canStay { counts.addresses[address] = own } else { counts.surplus += 1 }
            if !canStay { counts.refusedConnections += 1 }
            return canStay
        }
    }

    func disconnected(from address: String, wasSurplus: Bool) {
        counts.withLockedValue { counts in
            counts.connections -= 1
            guard !wasSurplus else {
                counts.surplus -= 1
                return
            }
            let left = counts.addresses[address, default: 1] - 1
            counts.addresses[address] = left > 0 ? left : nil
        }
    }

    /// Takes room for a part of a body, and gives false when there is none.
    func takeBody(_ bytes: Int, limit: Int) -> Bool {
        counts.withLockedValue { counts in
            guard counts.bodyBytes + bytes <= limit else {
                counts.refusedBodies += 1
                return false
            }
            counts.bodyBytes += bytes
            return true
        }
    }

    func giveBackBody(_ bytes: Int) {
        counts.withLockedValue { $0.bodyBytes -= bytes }
    }
}
