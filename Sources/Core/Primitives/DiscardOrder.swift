/// What a part of the archive may do if its disk can't keep everything.
package struct DiscardOrder: Sendable, Equatable {
    /// How much of the disk it may take for what it must keep.
    package var use = DiskBudget.Use.archive
    /// Files with these positions may go: enough nodes with room for a majority have synced them.
    package var files = RangeSet<UInt64>()
    /// Blocks that can't be written may go if a majority has synced them.
    package var onMajority = RangeSet<UInt64>()
    /// Blocks that don't fit may go if a node with room has synced them, or if all of those have retired them.
    package var withRoom = RangeSet<UInt64>()
    package var retired = RangeSet<UInt64>()

    package init() {}
}
