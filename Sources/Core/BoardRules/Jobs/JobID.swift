/// The identity of a job: a UUID (RFC 9562), chosen by the client that posts it.
public struct JobID: Hashable, Sendable {
    /// The first eight bytes as a big-endian number.
    package let high: UInt64
    /// The last eight bytes as a big-endian number.
    package let low: UInt64

    package init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    /// A random UUID (version 4).
    public static func random(using generator: inout some RandomNumberGenerator) -> JobID {
        let high: UInt64 = generator.next()
        let low: UInt64 = generator.next()
        return JobID(high: high & 0xffff_ffff_ffff_0fff | 0x4000, low: low & 0x3fff_ffff_ffff_ffff | 0x8000_0000_0000_0000)
    }

    /// A random UUID (version 4) from the system's generator.
    public static func random() -> JobID {
        var generator = SystemRandomNumberGenerator()
        return random(using: &generator)
    }

    /// A UUID of version 8, whose other bits have no fixed meaning (RFC 9562, section 5.8).
    package init(derivedFrom digest: ContentDigest) {
        self.init(high: digest.high & 0xffff_ffff_ffff_0fff | 0x8000, low: digest.low & (1 << 62 - 1) | 1 << 63)
    }

    /// Parses the 36-character form, in upper or lower case; nil for anything else.
    public init?(_ text: some StringProtocol) {
        var halves: (UInt64, UInt64) = (0, 0)
        var digits = 0
        var offset = 0
        for byte in text.utf8 {
            if offset == 8 || offset == 13 || offset == 18 || offset == 23 {
                guard byte == UInt8(ascii: "-") else { return nil }
            } else {
                guard let value = Self.hexValue(byte) else { return nil }
                if digits < 16 { halves.0 = halves.0 << 4 | value } else { halves.1 = halves.1 << 4 | value }
                digits += 1
            }
            offset += 1
            guard offset <= 36 else { return nil }
        }
        guard offset == 36 else { return nil }
        (high, low) = halves
    }

    private static func hexValue(_ byte: UInt8) -> UInt64? {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): UInt64(byte - UInt8(ascii: "0"))
        case UInt8(ascii: "a")...UInt8(ascii: "f"): UInt64(byte - UInt8(ascii: "a") + 10)
        case UInt8(ascii: "A")...UInt8(ascii: "F"): UInt64(byte - UInt8(ascii: "A") + 10)
        default: nil
        }
    }
}

extension JobID: Comparable {
    /// Compares the 16 bytes in order.
    public static func < (left: JobID, right: JobID) -> Bool {
        (left.high, left.low) < (right.high, right.low)
    }
}

extension JobID: CustomStringConvertible {
    /// The 36-character form in lower case.
    public var description: String {
        String(unsafeUninitializedCapacity: 36) { text in
            let digits: StaticString = "0123456789abcdef"
            var offset = 0
            for shift in stride(from: 124, through: 0, by: -4) {
                if offset == 8 || offset == 13 || offset == 18 || offset == 23 {
                    text[offset] = UInt8(ascii: "-")
                    offset += 1
                }
                let half = shift >= 64 ? high : low
                text[offset] = digits.utf8Start[Int(half >> UInt64(shift & 63) & 15)]
                offset += 1
            }
            return 36
        }
    }
}
