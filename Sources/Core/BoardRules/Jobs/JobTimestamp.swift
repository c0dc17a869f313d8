/// A time on the cluster's clock, which the leader stamps into the log, in milliseconds since the Unix epoch.
public struct JobTimestamp: Hashable, Sendable, Comparable {
    /// Milliseconds since 1970-01-01T00:00:00Z.
    public let milliseconds: Int64

    /// Creates a time from milliseconds since the Unix epoch.
    public init(milliseconds: Int64) {
        self.milliseconds = milliseconds
    }

    /// Earlier times are ordered first.
    public static func < (left: JobTimestamp, right: JobTimestamp) -> Bool {
        left.milliseconds < right.milliseconds
    }

    /// The time `milliseconds` later, limited to the latest possible one.
    package func adding(milliseconds delta: Int64) -> JobTimestamp {
        let (sum, overflow) = milliseconds.addingReportingOverflow(delta)
        return JobTimestamp(milliseconds: overflow ? .max : sum)
    }
}
