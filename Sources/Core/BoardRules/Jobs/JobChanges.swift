/// Changes to an unclaimed job. A property that is nil leaves the job as it is.
public struct JobChanges: Sendable, Equatable {
    /// The new priority. The job keeps its posting position, so it goes before younger jobs of that priority.
    public var priority: JobPriority?
    /// When the job can be claimed; a time that has passed, such as `JobTimestamp(milliseconds: 0)`, makes it claimable at once.
    public var notBefore: JobTimestamp?
    /// All tags that the job has from then on.
    public var tags: [String]?
    package var failureLimit: UInt32?

    /// Creates an empty set of changes.
    public init() {}

    /// The job is trashed after this many failures; 0 for no limit.
    public var maxFailures: Int? {
        get { failureLimit.map(Int.init) }
        set { failureLimit = newValue.map { UInt32(clamping: $0) } }
    }
}

extension [String] {
    /// The size of tags in the state and in an answer, with their lengths.
    package var textBytes: Int { reduce(0) { $0 + 2 + $1.utf8.count } }
}
