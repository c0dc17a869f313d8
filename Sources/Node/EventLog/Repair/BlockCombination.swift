package import Consensus

/// Reconstructs a block that is corrupt on every node by combining the nodes' corrupt copies.
///
/// The header is combined first and verified by the digest that names the block, then the body by the digest in the header. So
/// the result is exactly the block that was written, or nil. May take seconds: don't run it on an event loop.
package struct BlockCombination: Sendable {
    package let block: MissingBlock
    private let cluster: UInt64
    private let copies: [BlockCopy]
    private let candidates: Int
    private let hashBytes: Int

    /// `candidates`: the maximum number of combinations to try, for the header and for the body each. `hashBytes`: the maximum
    /// number of bytes to hash for the body; at least one combination is always tried.
    package init(_ block: MissingBlock, cluster: UInt64, copies: [BlockCopy], candidates: Int, hashBytes: Int = .max) {
        self.block = block
        self.cluster = cluster
        self.copies = copies
        self.candidates = candidates
        self.hashBytes = hashBytes
    }

    /// The block, or nil if no combination of the copies matches.
    package func run() -> [UInt8]? {
        guard let bytes = header(), let header = parse(bytes) else { return nil }
        let body = BlockHeader.byteCount..<BlockHeader.byteCount + Int(header.storedLength)
        // The body is longer than every copy: too much is lost.
        guard copies.contains(where: { $0.bytes.count >= body.upperBound }) else { return nil }
        let candidates = min(candidates, max(1, hashBytes / max(1, body.count)))
        var hash = ResumableHash()
        let found = CopyCombination(copies, body).find(atMost: candidates) { candidate, changedFrom in
            hash.digest(of: candidate, changedFrom: changedFrom) == header.bodyDigest
        }
        return found.map { bytes + $0 }
    }

    private func header() -> [UInt8]? {
        let known = BlockHeader.knownBytes(of: block, cluster: cluster)
        return CopyCombination(copies, 0..<BlockHeader.byteCount, known: known).find(atMost: candidates) { candidate, _ in
            parse(candidate) != nil
        }
    }

    private func parse(_ bytes: [UInt8]) -> BlockHeader? {
        bytes.withUnsafeBytes { bytes in
            guard case .success(let (header, digest)) = BlockHeader.parse(bytes, cluster: cluster), digest == block.digest,
                header.index == block.index
            else { return nil }
            return header
        }
    }
}

extension BlockHeader {
    /// The bytes of a missing block's header that are known in advance, by offset.
    static func knownBytes(of block: MissingBlock, cluster: UInt64) -> [Int: UInt8] {
        var bytes = [UInt8](repeating: 0, count: byteCount)
        bytes.withUnsafeMutableBytes { bytes in
            bytes.put(magic, at: 0)
            bytes.put(format, at: 4)
            bytes.put(cluster, at: 8)
            bytes.put(block.index, at: 24)
            bytes.put(block.digest, at: 96)
        }
        let places = [0..<6, 8..<16, 24..<32, 60..<64, 96..<112]
        return Dictionary(uniqueKeysWithValues: places.joined().map { ($0, bytes[$0]) })
    }
}
