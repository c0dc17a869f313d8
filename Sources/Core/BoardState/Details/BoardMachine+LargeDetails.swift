package import Primitives

/// From format 6 on, the state has a reference in place of large details. No rule needs more than their length. See
/// `Docs/Design/Backlog.md`.
extension BoardMachine {
    /// The length of all large details. It is not part of `accountedBytes`.
    package var largeDetailsBytes: Int { slots.large.bytes }

    /// Nil unless a node takes them. Not part of the replicated state.
    package var detailsChanges: DetailsChanges? {
        get { slots.large.changes }
        _modify { yield &slots.large.changes }
    }

    @inline(__always)
    package var hasDetailsChanges: Bool { slots.large.changes?.isEmpty == false }

    /// The references of all jobs, in the order of their keys. This reads every job.
    package var detailsReferences: [DetailsReference] {
        guard largeDetailsBytes > 0 else { return [] }
        return slots.indices.compactMap(slots.reference(of:)).sorted { $0.key < $1.key }
    }

    package func hasLargeDetails(on board: String) -> Bool { boards.indexes[board].map { boards[$0].bytes.large > 0 } ?? false }

    /// The key for details that the next event sets; nil if they stay in the state.
    @inline(__always)
    func key(for details: [UInt8]) -> UInt64? {
        details.count >= limits.largeDetailsBytes && format.has(.detailsOnDisk) ? lastPosition + 1 : nil
    }

    /// To be called just before the event that says so.
    mutating func replaceDetails(of slot: Slot, with new: [UInt8]) {
        countBytes(of: slot, -1)
        slots.replaceDetails(of: slot, with: new, key: key(for: new))
        countBytes(of: slot, 1)
    }
}
