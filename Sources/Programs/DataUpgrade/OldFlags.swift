import BoardRules
import WireFormat

/// The bits that say which optional fields follow.
struct OldFlags {
    private let bits: UInt64

    /// `known`: the number of bits that have a meaning.
    init(_ reader: inout ByteReader, known: UInt64) throws(WireError) {
        bits = try reader.flags(known: 1 << known - 1)
    }

    subscript(bit: UInt64) -> Bool { bits >> bit & 1 == 1 }
}

/// The values that commands and snapshots of 8e58e42 have in common.
extension ByteReader {
    mutating func oldID() throws(WireError) -> JobID {
        let (high, low) = try pair()
        return JobID(high: high, low: low)
    }

    mutating func oldTime() throws(WireError) -> JobTimestamp { JobTimestamp(milliseconds: try signedVarint()) }

    mutating func oldBook() throws(WireError) -> JobBook { JobBook(uuid: try oldID(), name: try string()) }
}
