import Crypto
import Primitives
import Testing

@testable import NodeServer

@Suite struct RecordCodeTests {
    @Test func `random bytes of any length and alignment get the library's code`() throws {
        var random = SplitMix64(seed: 1)
        let bytes = (0..<70_000).map { _ in UInt8(truncatingIfNeeded: random.next()) }
        let key = SymmetricKey(data: bytes.prefix(32))
        var code = RecordCode(RecordKeys(long: key))
        for number in 0..<2000 as Range<UInt64> {
            let start = Int(random.next() % 64)
            let part = bytes[start..<start + Int(number < 600 ? number : random.next() % 65_536)]
            let nonce = try AES.GCM.Nonce(data: withUnsafeBytes(of: number.littleEndian, Array.init) + [0, 0, 0, 0])
            let expected = try AES.GCM.seal([UInt8](), using: key, nonce: nonce, authenticating: part).tag
            let found = part.withUnsafeBytes { code.next(over: $0) }
            try #require(withUnsafeBytes(of: found) { $0.elementsEqual(expected) }, "record \(number)")
        }
    }

    @Test func `only short records get the library's HMAC, with the same numbering`() throws {
        let (long, short) = (SymmetricKey(size: .bits256), SymmetricKey(size: .bits256))
        var (code, older) = (RecordCode(RecordKeys(long: long, short: short)), RecordCode(RecordKeys(long: long)))
        for count in 0..<1100 {
            let bytes = (0..<count).map { UInt8(truncatingIfNeeded: $0 * count) }
            let (found, gmac) = bytes.withUnsafeBytes { (code.next(over: $0), older.next(over: $0)) }
            let signed = withUnsafeBytes(of: UInt64(count).littleEndian, Array.init) + bytes
            let hmac = HMAC<SHA256>.authenticationCode(for: signed, using: short).prefix(16)
            try #require(count <= 1024 ? withUnsafeBytes(of: found) { $0.elementsEqual(hmac) } : found == gmac, "\(count) bytes")
        }
    }
}
