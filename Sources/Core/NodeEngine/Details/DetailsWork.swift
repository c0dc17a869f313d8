package import BoardState
package import Primitives

/// What the engine asks of the node's details files. All work except reads is carried out in order. The answers are
/// `DetailsWorkResult`s.
package enum DetailsWork: Sendable {
    /// Write these details. Answered by `stored`, in several parts if the disk is full.
    case store([LargeDetails])
    /// Write the details that this round of repair has fetched. Answered by `storedCopies`.
    case storeCopies(UInt64, [LargeDetails])
    /// Skip these details if they still wait for space, and make all others durable. Answered by `stored`.
    case drop(keys: Set<UInt64>)
    /// Make all written details durable. Answered by `synced` with the same number, once the sync has succeeded.
    case sync(UInt64)
    /// Read these details. Answered by `read` with the same number. `asStored`: don't decompress them.
    case read(UInt64, [DetailsReference], asStored: Bool)
    /// List the details that this state refers to and the files lack, except for these keys. Answered by `audited`.
    case audit(UInt64, BoardMachine, except: Set<UInt64>)
    /// Run a round of upkeep, such as scrubbing and deleting unused details. Answered by `tended`.
    case tend(DetailsOrders)
    /// Pass these details to a backup, in answer to `wantedForBackup`. Nothing is written.
    case lend(DetailsLoan)
}

/// The engine's instructions for one round of upkeep of the details files.
package struct DetailsOrders: Sendable {
    /// In monotonic milliseconds.
    package var now: UInt64
    /// Snapshots up to this position may decide which details are unused: no search or archive page needs older ones. Nil to
    /// delete nothing.
    package var collectsThrough: UInt64?
    /// Snapshots before this index needn't keep their details, since the log no longer continues them.
    package var logBase: UInt64 = 0
    /// How many files should have each record.
    package var copies = 1
    package var isDiskShort = false
    /// The disk is full, apart from what is left of the reserve.
    package var isOnReserve = false
    /// No majority can store the details without this node, so writing them may use its reserve.
    package var isNeeded = false
    /// The node may lack some details, so damaged files are kept.
    package var isLacking = false
    /// An operator has asked to erase the details of all jobs that were purged up to this position.
    package var erasesThrough: UInt64?

    package init(now: UInt64) { self.now = now }
}

/// The result of one round of upkeep.
package struct DetailsProgress: Sendable, Equatable {
    package var fileBytes: UInt64 = 0
    /// The position of `DetailsOrders.erasesThrough`, once that erasure is complete.
    package var erasedThrough: UInt64?
    /// Work is left, so the next round should start at once.
    package var hasMore = false
    /// Some details wait for disk space.
    package var isFull = false

    package init() {}
}

/// What the details files tell the engine, mostly in answer to `DetailsWork`.
package enum DetailsWorkResult: Sendable, Equatable {
    case stored(keys: [UInt64])
    /// The round of repair, and how many details were written: 0 if the disk had no room.
    case storedCopies(UInt64, count: Int)
    case synced(UInt64)
    /// The requested details that the files have; nil if the files can't be read now.
    case read(UInt64, [LargeDetails]?)
    /// `lacking` is sorted by key.
    case audited(UInt64, lacking: [DetailsReference])
    case tended(DetailsProgress)
    /// A record was found damaged or missing.
    case damaged(reason: String)
    /// A backup needs these details, and the files lack them. Answered by `lend` with the same number.
    case wantedForBackup(UInt64, [DetailsReference])
}
