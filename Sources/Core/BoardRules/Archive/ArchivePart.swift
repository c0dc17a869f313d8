/// The two parts of the archive. Both are ordered by event position, and each has its own budget.
package enum ArchivePart: UInt8, Sendable, CaseIterable {
    case events = 0
    case finished = 1

    /// For keys and labels.
    package var name: String { self == .events ? "events" : "finished" }
    /// For messages.
    package var contents: String { self == .events ? "events" : "finished jobs" }
}
