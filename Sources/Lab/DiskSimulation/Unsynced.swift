/// A change that a power loss may interrupt.
package enum Unsynced: Equatable {
    /// The file has grown.
    case length
    /// The durable content of a sector, and the content that should replace it.
    case sector(old: ArraySlice<UInt8>, new: ArraySlice<UInt8>)
    /// A file was created, renamed or removed.
    case name
}

/// The outcome of an interrupted change.
package enum Fate: Equatable {
    case old, new
    /// Only for sectors; has as many bytes as the sector.
    case garbage([UInt8])
}
