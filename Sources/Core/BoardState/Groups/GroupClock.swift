/// The virtual time of a board with groups, by priority.
package struct GroupClock: Sendable, Equatable {
    /// The latest pass at which a job was claimed. No group saves up turns from before it.
    package var now = SIMD8<UInt64>()
    /// The pass of the jobs without a group, which take turns like one group of weight 1.
    package var ungrouped = SIMD8<UInt64>()

    package init() {}

    /// Counts a claim of a group with this pass, and returns its next one.
    mutating func serve(_ pass: UInt64, _ priority: JobPriority, stride: UInt64) -> UInt64 {
        let start = max(pass, now[Int(priority.rawValue)])
        now[Int(priority.rawValue)] = start
        return start &+ stride
    }
}
