/// The fields of a `NewJob` that most posts leave out. Immutable, so that copies of the job can share them.
package final class PostOptions: Sendable, Equatable {
    package struct Values: Sendable, Equatable {
        package var book: JobBook?
        package var key: String?
        package var keyUntil = KeyEnd.ended
        package var onConflict = KeyConflict.same
        /// The poster has chosen `same`. As a mere default, it refuses a holder with another name.
        package var isSameExplicit = false
        package var notBefore: JobTimestamp?
        package var tags: [String] = []
        package var traceparent: String?
        package var keyMilliseconds: UInt64?
        package var delayMilliseconds: UInt64?
        package var expiresAfterMilliseconds: UInt64?
        package var leaseMilliseconds: UInt32?
        package var failureLimit: UInt32?
        package var lostClaimLimit: UInt32?
        package var isFailureLimitDefault = false
        package var extras: JobExtras?
        package var earlierRun: EarlierRun?

        package init() {}

        /// Without a key, `same` says nothing.
        package var namesConflict: Bool { onConflict != .same || isSameExplicit && key != nil }
    }

    package let values: Values

    /// Nil if all values are the defaults.
    package init?(_ values: Values) {
        guard values != Values() else { return nil }
        self.values = values
    }

    package static func == (left: PostOptions, right: PostOptions) -> Bool {
        left === right || left.values == right.values
    }
}
