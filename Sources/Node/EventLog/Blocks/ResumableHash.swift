import Consensus
import Crypto

/// Hashes similar candidates one after another, and hashes the bytes that consecutive ones have in common only once.
struct ResumableHash {
    /// The hash of all bytes before each offset, in ascending order.
    private var states: [(offset: Int, hash: SHA256)] = [(0, SHA256())]

    /// `changedFrom`: the bytes before this offset are equal to those of the previous call.
    mutating func digest(of bytes: [UInt8], changedFrom: Int) -> Consensus.Digest {
        while let last = states.last, last.offset > changedFrom { states.removeLast() }
        return bytes.withUnsafeBytes { bytes in
            var (offset, hash) = states[states.count - 1]
            if offset < changedFrom {
                hash.update(bufferPointer: bytes.part(offset..<changedFrom))
                offset = changedFrom
                states.append((offset, hash))
            }
            hash.update(bufferPointer: bytes.part(offset..<bytes.count))
            return hash.finalize().withUnsafeBytes { $0.digest(at: 0) }
        }
    }
}
