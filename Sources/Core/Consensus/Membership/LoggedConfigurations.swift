/// The configurations of one log that still matter. A leader appends one only when the previous one is committed, so at most
/// the last one is uncommitted.
package struct LoggedConfigurations: Sendable, Equatable {
    /// The last one that is known to be committed.
    package private(set) var committed: Configuration
    package private(set) var pending: Configuration?

    package init(committed: Configuration, pending: Configuration? = nil) {
        self.committed = committed
        self.pending = pending
    }

    /// The one in force, whether or not it is committed.
    package var latest: Configuration { pending ?? committed }

    package func appending(_ next: Configuration) -> LoggedConfigurations {
        LoggedConfigurations(committed: latest, pending: next)
    }

    package func committing(through index: LogIndex) -> LoggedConfigurations {
        latest.index <= index ? LoggedConfigurations(committed: latest) : self
    }
}
