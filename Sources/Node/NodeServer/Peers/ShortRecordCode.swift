import Crypto

/// HMAC-SHA-256 (RFC 2104) of a record's number and bytes, cut to 16 bytes.
///
/// It keeps the hashes of the padded key, and calls no generic code. On a short record, that costs several times less than
/// swift-crypto's `HMAC` or `AES.GCM`.
struct ShortRecordCode {
    private var inner = SHA256()
    private var outer = SHA256()

    /// Precondition: the key has at most 64 bytes.
    init(_ key: SymmetricKey) {
        let padded = key.withUnsafeBytes { Array($0) + [UInt8](repeating: 0, count: SHA256.blockByteCount - $0.count) }
        inner.update(data: padded.map { $0 ^ 0x36 })
        outer.update(data: padded.map { $0 ^ 0x5c })
    }

    func code(number: UInt64, over bytes: UnsafeRawBufferPointer) -> SIMD2<UInt64> {
        var inner = inner
        var outer = outer
        withUnsafeBytes(of: number.littleEndian) { inner.update(bufferPointer: $0) }
        inner.update(bufferPointer: bytes)
        inner.finalize().withUnsafeBytes { outer.update(bufferPointer: $0) }
        return outer.finalize().withUnsafeBytes { $0.loadUnaligned(as: SIMD2<UInt64>.self) }
    }
}
