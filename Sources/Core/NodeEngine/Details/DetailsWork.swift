package import BoardState
package import Primitives

/// What the engine asks of the node's details files. All but reads are carried out in order.
package enum DetailsWork: Sendable {
    /// `stored` answers, in parts if the disk is full.
    case store([LargeDetails])
    /// What a round of repair has fetched. `storedCopies` answers with the same number.
    case storeCopies(UInt64, [LargeDetails])
    /// Don't write these, if they still wait for space, and make the others so far durable. `stored` answers.
    case drop(keys: Set<UInt64>)
    /// Make all details so far durable. `synced` answers with the same number, once that has worked.
    case sync(UInt64)
    /// `read` answers with the same number. `asStored`: details that are compressed in their file stay so.
    case read(UInt64, [DetailsReference], asStored: Bool)
    /// Find the details that this state names and the files lack, apart from these keys. `audited` answers.
    case audit(UInt64, BoardMachine, except: Set<UInt64>)
    /// `tended` answers.
    case tend(DetailsOrders)
    /// Not for the files: it answers `wantedForBackup`.
    case lend(DetailsLoan)
}

/// What a round of upkeep goes by.
package struct DetailsOrders: Sendable {
    /// In monotonic milliseconds.
    package var now: UInt64
    /// Nothing waits for details that a snapshot at this position, or an earlier one, doesn't name. Nil to collect nothing.
    package var collectsThrough: UInt64?
    /// The log continues no snapshot of an earlier entry.
    package var logBase: UInt64 = 0
    /// How many files should have each record.
    package var copies = 1
    package var isDiskShort = false
    /// The disk is full, apart from what is left of the reserve.
    package var isOnReserve = false
    /// No majority can store the details without this node, so they may draw on its reserve.
    package var isNeeded = false
    /// The node lacks some details, or may. Damaged files then stay.
    package var isLacking = false
    /// An operator wants all details erased whose jobs were purged up to this position.
    package var erasesThrough: UInt64?

    package init(now: UInt64) { self.now = now }
}

package struct DetailsProgress: Sendable, Equatable {
    package var fileBytes: UInt64 = 0
    /// The orders' `erasesThrough`, once that is done.
    package var erasedThrough: UInt64?
    /// The next round has work too.
    package var hasMore = false
    /// Some details wait for space.
    package var isFull = false

    package init() {}
}

/// What the engine is told of the details files.
package enum DetailsReport: Sendable, Equatable {
    case stored(keys: [UInt64])
    /// The count is 0 if there was no room for them.
    case storedCopies(UInt64, count: Int)
    case synced(UInt64)
    /// Those that the files have; nil if they can't be read now.
    case read(UInt64, [LargeDetails]?)
    /// In the order of their keys.
    case audited(UInt64, lacking: [DetailsReference])
    case tended(DetailsProgress)
    /// A record was found damaged or missing.
    case damaged(reason: String)
    /// A backup needs these, and the files lack them. `lend` answers with the same number.
    case wantedForBackup(UInt64, [DetailsReference])
}
