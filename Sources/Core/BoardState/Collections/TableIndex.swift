/// The index of a row in one of the machine's tables. Each table has its own type, so that a board can't be passed for a job.
///
/// Rows are reused, and their indexes differ between nodes: outcomes, events and orders must not depend on them.
package protocol TableIndex: Hashable, Strideable, Sendable {
    var raw: Int32 { get }

    init(raw: Int32)
}

extension TableIndex {
    /// No row. It stands in for nil where that would take another byte, and sorts before all others.
    static var nowhere: Self { Self(raw: -1) }

    init(_ offset: Int) { self.init(raw: Int32(offset)) }

    var offset: Int { Int(raw) }

    package func distance(to other: Self) -> Int { other.offset - offset }
    package func advanced(by distance: Int) -> Self { Self(offset + distance) }

    package static func == (left: Self, right: Self) -> Bool { left.raw == right.raw }
    package static func < (left: Self, right: Self) -> Bool { left.raw < right.raw }
}

/// A job in `JobSlots`.
package struct Slot: TableIndex {
    package let raw: Int32

    package init(raw: Int32) { self.raw = raw }
}

/// A board in `BoardTable`.
struct BoardIndex: TableIndex {
    let raw: Int32
}

/// A group in `GroupTable`.
struct GroupIndex: TableIndex {
    let raw: Int32
}

/// A session in `SessionTable`.
struct SessionSlot: TableIndex {
    let raw: Int32
}

/// A session in `OwningSessions`.
struct OwningSlot: TableIndex {
    let raw: Int32
}
