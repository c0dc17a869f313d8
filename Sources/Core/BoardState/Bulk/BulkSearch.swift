/// One part of the search for the jobs of a bulk operation.
struct BulkSearch: Sendable, Equatable {
    /// The jobs to change, in posting order.
    var slots: [Slot] = []
    /// How many were looked at.
    var examined = 0
    /// How many match and can't be changed.
    var skipped = 0
    /// How many steps of their relatives were read.
    var stepsRead = 0
    /// The posting position of the last one that was looked at.
    var cursor: UInt64
    /// No job is left to look at.
    var isComplete = false
}
