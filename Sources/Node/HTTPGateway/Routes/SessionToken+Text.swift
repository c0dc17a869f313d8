import BoardRules
import WireFormat

extension SessionToken {
    /// 32 hex digits.
    var text: String { JSONWriter.hex(high) + JSONWriter.hex(low) }

    /// As a command names its owning session. The leader replaces it by the hash.
    var asKey: SessionKey { SessionKey(high: high, low: low) }

    /// Nil if it is no text of a token.
    init?(_ text: String) {
        let isHex = text.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x66).contains($0) }
        guard text.utf8.count == 32, isHex, let high = UInt64(text.prefix(16), radix: 16),
            let low = UInt64(text.suffix(16), radix: 16)
        else { return nil }
        self.init(high: high, low: low)
    }
}
