package import Primitives

/// The large details that commands have set and dropped. The machine keeps only references, so it hands the bytes over here.
package struct DetailsChanges: Sendable {
    /// In the order of their keys.
    package var added: [LargeDetails] = []
    /// The details of jobs that were consumed, or whose details were replaced.
    package var ended: [DetailsReference] = []
    package var purged: [DetailsReference] = []

    package init() {}

    package var isEmpty: Bool { added.isEmpty && ended.isEmpty && purged.isEmpty }

    package mutating func removeAll() {
        added.removeAll(keepingCapacity: true)
        ended.removeAll(keepingCapacity: true)
        purged.removeAll(keepingCapacity: true)
    }
}
