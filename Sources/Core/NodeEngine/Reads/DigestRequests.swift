import Consensus

/// Requests for the digest of the whole state. One digest is computed at a time, off the event loop, and at most one a second.
/// Requests that arrive meanwhile share its result, which says to which entry it belongs.
struct DigestRequests: Sendable {
    static let pause: UInt64 = 1000

    private var waiting: [ClientReference] = []
    private var startedAt: UInt64?
    private var isInFlight = false
    private var last: (index: LogIndex, digest: UInt64)?

    enum Decision {
        case compute
        case wait
        case answer(index: LogIndex, digest: UInt64)
        case refuse
    }

    var count: Int { waiting.count }

    mutating func ask(_ client: ClientReference, limit: Int, now: UInt64) -> Decision {
        if !isInFlight, let last, let startedAt, now < startedAt + Self.pause {
            return .answer(index: last.index, digest: last.digest)
        }
        guard waiting.count < limit else { return .refuse }
        waiting.append(client)
        if isInFlight { return .wait }
        isInFlight = true
        startedAt = now
        return .compute
    }

    /// Returns the requests that waited for the digest.
    mutating func computed(index: LogIndex, digest: UInt64) -> [ClientReference] {
        isInFlight = false
        last = (index, digest)
        defer { waiting = [] }
        return waiting
    }
}
