import Crypto
import FoundationEssentials

/// The authentication code of a record: AES-256-GMAC (NIST SP 800-38D, GCM without a message to encrypt) under the key of one
/// direction of one stream. The nonce is the record's number in that direction, so no nonce repeats under a key. A record that
/// was altered, left out, repeated, reordered or copied from another stream is detected.
///
/// GMAC costs a fraction of HMAC-SHA-256. So block bodies are covered too, although their digests already protect them: an
/// exception would save too little. But each call has a high fixed cost, so short records get a `ShortRecordCode`.
struct RecordCode {
    static let byteCount = 16

    /// The largest record with a short code, with its length.
    static let largestShort = 1024

    private let key: SymmetricKey
    private let short: ShortRecordCode
    private var offset: UInt64 = 0

    init(_ keys: RecordKeys) {
        key = keys.long
        short = ShortRecordCode(keys.short)
    }

    /// The code of the next record.
    mutating func next(over bytes: UnsafeRawBufferPointer) -> SIMD2<UInt64> {
        defer { offset += 1 }
        if bytes.count <= Self.largestShort { return short.code(number: offset, over: bytes) }
        do {
            let nonce = try withUnsafeBytes(of: SIMD2(offset.littleEndian, 0)) {
                try AES.GCM.Nonce(data: UnsafeRawBufferPointer(rebasing: $0.prefix(12)))
            }
            let box = try AES.GCM.seal(Data(), using: key, nonce: nonce, authenticating: bytes)
            return box.tag.withUnsafeBytes { $0.loadUnaligned(as: SIMD2<UInt64>.self) }
        } catch {
            fatalError("a record's code can't be computed: \(error)")
        }
    }

    /// Whether this is the code of the next record; compares in constant time.
    mutating func isNext(_ code: UnsafeRawBufferPointer, over bytes: UnsafeRawBufferPointer) -> Bool {
        let expected = next(over: bytes)
        guard code.count == Self.byteCount else { return false }
        let difference = expected ^ code.loadUnaligned(as: SIMD2<UInt64>.self)
        return difference.x | difference.y == 0
    }
}

/// The keys of one direction of a stream.
struct RecordKeys: Sendable, Equatable {
    let long: SymmetricKey
    let short: SymmetricKey
}
