/// Decides to which leader the next copy of a client's write may go. This is the client's part of making retries safe.
///
/// A leader accepts only copies that are addressed to its own term, and answers only after its term's first entry is committed.
/// So a copy that was addressed to an earlier term is part of the leader's state already, or will never be committed. That
/// leaves the copies of the leader's own term, which it knows. This is true as long as no copy has gone to a later term. So a
/// client never returns to an earlier term while a copy may still be in transit.
package struct AddressedTerm: Sendable, Equatable {
    /// The latest term to which a copy was addressed that may still be in transit; 0 if there is none.
    package private(set) var latest: UInt64 = 0

    package init() {}

    /// Whether a copy may go to the leader of `term`. A node that leads no term (0) accepts no copy, so sending one there is
    /// always safe.
    package func allows(_ term: UInt64) -> Bool { term == 0 || term >= latest }

    package mutating func sent(to term: UInt64) {
        precondition(allows(term), "a copy goes to term \(term), and one went to \(latest) before")
        latest = max(latest, term)
    }

    /// Whether the leader of `led` (0: a node that leads no term) accepts a copy that is addressed to `term`.
    package static func isTaken(_ term: UInt64, byLeaderOf led: UInt64) -> Bool { led > 0 && term == led }

    /// Called when all copies were answered and none of them had an effect.
    package mutating func noneIsLeft() { latest = 0 }
}
