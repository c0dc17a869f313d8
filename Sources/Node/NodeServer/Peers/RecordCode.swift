import CCryptoBoringSSL
import Crypto

/// The authentication code of a record: AES-256-GMAC (NIST SP 800-38D, GCM without a message to encrypt) under the key of one
/// direction of one stream. The nonce is the record's number in that direction, so no nonce repeats under a key. A record that
/// was altered, left out, repeated, reordered or copied from another stream is detected.
///
/// GMAC costs a fraction of HMAC-SHA-256. So block bodies are covered too, although their digests already protect them: an
/// exception would save too little.
struct RecordCode {
    /// The expanded key. `AES.GCM` expands it again for each message, which costs several times as much as a small record's code,
    /// so this calls swift-crypto's BoringSSL directly.
    private final class Cipher {
        let context: OpaquePointer

        init(_ key: SymmetricKey) {
            let made = key.withUnsafeBytes { key in
                CCryptoBoringSSL_EVP_AEAD_CTX_new(
                    CCryptoBoringSSL_EVP_aead_aes_256_gcm(), key.bindMemory(to: UInt8.self).baseAddress, key.count, byteCount)
            }
            guard let made else { fatalError("a stream's key must have 32 bytes") }
            context = OpaquePointer(made)
        }

        deinit { CCryptoBoringSSL_EVP_AEAD_CTX_free(UnsafeMutablePointer(context)) }
    }

    static let byteCount = 16

    private let cipher: Cipher
    private var offset: UInt64 = 0

    init(_ key: SymmetricKey) {
        cipher = Cipher(key)
    }

    /// The code of the next record.
    mutating func next(over bytes: UnsafeRawBufferPointer) -> SIMD2<UInt64> {
        // The nonce is its first 12 bytes.
        let nonce = SIMD2(offset.littleEndian, 0)
        offset += 1
        var (code, written) = (SIMD2<UInt64>(), 0)
        let result = withUnsafeMutableBytes(of: &code) { code in
            withUnsafeBytes(of: nonce) { nonce in
                CCryptoBoringSSL_EVP_AEAD_CTX_seal(
                    UnsafePointer(cipher.context), code.baseAddress, &written, code.count, nonce.baseAddress, 12, nil, 0,
                    bytes.baseAddress, bytes.count)
            }
        }
        guard result == 1, written == Self.byteCount else { fatalError("a record's code can't be computed") }
        return code
    }

    /// Whether this is the code of the next record; compares in constant time.
    mutating func isNext(_ code: UnsafeRawBufferPointer, over bytes: UnsafeRawBufferPointer) -> Bool {
        let expected = next(over: bytes)
        guard code.count == Self.byteCount else { return false }
        let difference = expected ^ code.loadUnaligned(as: SIMD2<UInt64>.self)
        return difference.x | difference.y == 0
    }
}
