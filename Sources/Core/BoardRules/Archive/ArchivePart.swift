/// The two parts of the archive. Both are ordered by event position, and each has its own budget.
package enum ArchivePart: UInt8, Sendable, CaseIterable {
    case events = 0
    case finished = 1
}
