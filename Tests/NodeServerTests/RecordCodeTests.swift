import Crypto
import Primitives
import Testing

@testable import NodeServer

@Suite struct RecordCodeTests {
    @Test func `long records of any length and alignment get the library's code`() throws {
        var random = SplitMix64(seed: 1)
        let bytes = (0..<70_000).map { _ in UInt8(truncatingIfNeeded: random.next()) }
        let key = SymmetricKey(data: bytes.prefix(32))
        var code = RecordCode(RecordKeys(long: key, short: key))
        for number in 0..<2000 as Range<UInt64> {
            let start = Int(random.next() % 64)
            let part = bytes[start..<start + 1025 + Int(number < 600 ? number : random.next() % 65_536)]
            let nonce = try AES.GCM.Nonce(data: withUnsafeBytes(of: number.littleEndian, Array.init) + [0, 0, 0, 0])
            let expected = try AES.GCM.seal([UInt8](), using: key, nonce: nonce, authenticating: part).tag
            let found = part.withUnsafeBytes { code.next(over: $0) }
            try #require(withUnsafeBytes(of: found) { $0.elementsEqual(expected) }, "record \(number)")
        }
    }

    @Test func `only short records get the library's HMAC, with the same numbering`() throws {
        let long = SymmetricKey(size: .bits256)
        let short = SymmetricKey(size: .bits256)
        var code = RecordCode(RecordKeys(long: long, short: short))
        for count in 0..<1100 {
            let bytes = (0..<count).map { UInt8(truncatingIfNeeded: $0 * count) }
            let number = withUnsafeBytes(of: UInt64(count).littleEndian, Array.init)
            let hmac = HMAC<SHA256>.authenticationCode(for: number + bytes, using: short).prefix(16)
            let nonce = try AES.GCM.Nonce(data: number + [0, 0, 0, 0])
            let gmac = try AES.GCM.seal([UInt8](), using: long, nonce: nonce, authenticating: bytes).tag
            let found = withUnsafeBytes(of: bytes.withUnsafeBytes { code.next(over: $0) }, Array.init)
            try #require(found == (count <= 1024 ? Array(hmac) : Array(gmac)), "\(count) bytes")
        }
    }
}
