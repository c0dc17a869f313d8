import Consensus
import BoardRules

/// Claims of the next job that are in flight, with the copies of them that arrived meanwhile.
///
/// A copy must not be judged by itself: it would find nothing after its original took the last job, and the client would
/// believe that it got none. So a copy waits for the original's outcome.
struct ClaimCopies: Sendable {
    /// Copies of one claim; further ones are refused. A client sends a copy if its connection broke or an answer is late.
    static let perClaim = 16

    private struct InFlight: Sendable {
        /// The claim was cancelled, so it is not parked again if it gets nothing.
        var isCancelled = false
        var copies: [Write] = []
    }

    enum Joined {
        case noCopy
        case joined
        case tooMany
    }

    // Only looked up, never walked.
    private var inFlight: [RequestIdentity: InFlight] = [:]
    /// The claims in flight that are parked again if they get nothing.
    private var clients: [ClientReference: RequestIdentity] = [:]
    /// Copies of all claims together.
    private(set) var copyCount = 0

    var count: Int { inFlight.count }
    /// In no order.
    var identities: Set<RequestIdentity> { Set(inFlight.keys) }

    /// The claim was queued for the log.
    mutating func add(_ write: Write) {
        let identity = RequestIdentity(write.call)
        inFlight[identity] = InFlight()
        if write.waits { clients[write.client] = identity }
    }

    /// If a copy of the claim is in flight, this one is added to those that share its outcome.
    mutating func join(_ write: Write, limit: Int) -> Joined {
        guard !inFlight.isEmpty, let offset = inFlight.index(forKey: RequestIdentity(write.call)) else { return .noCopy }
        guard copyCount < limit, inFlight.values[offset].copies.count < Self.perClaim else { return .tooMany }
        inFlight.values[offset].copies.append(write)
        copyCount += 1
        return .joined
    }

    /// The client no longer waits for a claim that is in flight.
    mutating func cancel(_ client: ClientReference) {
        guard let identity = clients[client] else { return }
        inFlight[identity]?.isCancelled = true
    }

    /// The claim's entry was applied. Returns the copies that wait for its outcome, and whether it was cancelled.
    mutating func remove(_ write: Write) -> (copies: [Write], wasCancelled: Bool) {
        if write.waits { clients[write.client] = nil }
        guard let claim = inFlight.removeValue(forKey: RequestIdentity(write.call)) else { return ([], false) }
        copyCount -= claim.copies.count
        return (claim.copies, claim.isCancelled)
    }

    mutating func removeAll() { self = ClaimCopies() }

    func checkInvariants() {
        invariant(clients.count <= inFlight.count, "more clients wait for claims in flight than there are")
        invariant(
            inFlight.values.reduce(0) { $0 + $1.copies.count } == copyCount, "the count of copies differs from a recount")
    }
}

/// What copies of one request have in common.
struct RequestIdentity: Hashable, Sendable {
    var session: UInt64
    var sequence: UInt64

    init(_ call: SessionCommand) {
        session = call.session
        sequence = call.sequence
    }
}
