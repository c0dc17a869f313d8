/// What ends a claim if its owner does not: its lease runs out, or the session that owns it ends.
package enum ClaimEnd: Sendable, Equatable {
    case lease(until: JobTimestamp)
    /// The session's number.
    case session(UInt64)
}

extension Job {
    /// When the current lease expires unless it is extended; nil if the job is unclaimed, or if a session owns the claim.
    public package(set) var leaseUntil: JobTimestamp? {
        get { if case .lease(let moment) = claimEnd { moment } else { nil } }
        set { claimEnd = newValue.map { .lease(until: $0) } }
    }

    /// The number of the session that owns the current claim; nil if the job is unclaimed, or if the claim has a lease.
    public var session: UInt64? { if case .session(let number) = claimEnd { number } else { nil } }
}
