package import BoardRules

/// An operator's request to change the voters. Repeating it is harmless.
package struct MemberChange: Sendable, Equatable {
    /// The voters that the cluster should have. The current ones cancel a change whose learners are still catching up.
    package var voters: [UInt64]
    /// The `MembershipStatus.index` on which the request is based, so that it can't undo a change that came in between.
    package var seen: UInt64
    /// Only check whether the change would be accepted.
    package var isDryRun: Bool

    /// The code of refusals that depend on the cluster's health or on another change.
    package static let refused = JobboardError.Code(rawValue: "change_refused")

    package init(voters: [UInt64], seen: UInt64, isDryRun: Bool = false) {
        self.voters = voters
        self.seen = seen
        self.isDryRun = isDryRun
    }
}
