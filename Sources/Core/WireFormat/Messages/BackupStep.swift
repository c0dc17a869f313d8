package import BoardRules
package import Primitives

/// A request about a backup, which a client reads from one node as the bytes of the finished file. The client chooses the `id`.
/// Every step can be repeated, also on a new connection.
package enum BackupStep: Sendable, Equatable {
    /// Prepares a backup that includes at least the entry `covering`. `fromOldest`: it starts at the node's oldest snapshot
    /// instead of the newest. `withArchive`: its header says that the archive follows. Answered with `.ready`.
    case start(id: UInt64, covering: LogIndex, fromOldest: Bool, withArchive: Bool = false)
    /// Asks for the piece after the last one, or for the last one again. Answered with `.backup`.
    case read(id: UInt64, offset: UInt64, maxBytes: UInt32)
    /// The client needs no more pieces. Answered with `.ready`.
    case close(id: UInt64)
    /// A backup of the cluster was stored just now. Answered with `.ready`.
    case stored
    /// Asks for the first stored blocks that the cluster has of these positions. Answered with `.backup`, which is empty if there
    /// are none.
    case archive(ArchivePart, Range<UInt64>)

    package static let maxPieceBytes = 1 << 20
}
