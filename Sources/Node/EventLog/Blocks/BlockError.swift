/// Why bytes are not a block of this cluster.
package enum BlockError: Error, Sendable, Equatable, CustomStringConvertible {
    /// Fewer bytes than a header has, or a different length than the header says.
    case length
    case notABlock
    /// The header does not match its own digest.
    case headerDigest
    /// A format that this version does not read.
    case format(UInt16)
    case otherCluster
    /// A field has a value that this version does not know; the associated value names the field.
    case unknown(String)
    /// A field has a value that no version writes; the associated value names the field.
    case field(String)
    /// A valid block, but of another entry than expected.
    case otherEntry
    /// The body does not match the digest in the header.
    case bodyDigest
    /// The body does not decompress to the length in the header.
    case decompression

    package var description: String {
        switch self {
        case .length: "a block of the wrong length"
        case .notABlock: "not a block"
        case .headerDigest: "a block whose header does not match its digest"
        case .format(let format): "a block in format \(format), which this version does not support"
        case .otherCluster: "a block of another cluster"
        case .unknown(let name): "a block with an unknown \(name)"
        case .field(let name): "a block with an impossible \(name)"
        case .otherEntry: "a block that belongs to another entry"
        case .bodyDigest: "a block whose body does not match its digest"
        case .decompression: "a block that does not decompress to its declared length"
        }
    }
}
