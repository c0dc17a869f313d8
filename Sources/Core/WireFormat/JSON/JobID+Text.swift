package import BoardRules

extension JobID {
    /// Like `init(spelled:)`, which is generic and slow, with a fast path for the usual form.
    package init?(parsing spelling: String) {
        var text = spelling
        let usual: JobID? = text.withUTF8 { bytes in
            guard bytes.count == 36 else { return nil }
            var value: UInt128 = 0
            for (offset, byte) in bytes.enumerated() {
                switch (byte, offset == 8 || offset == 13 || offset == 18 || offset == 23) {
                case (UInt8(ascii: "-"), true): continue
                case (UInt8(ascii: "0")...UInt8(ascii: "9"), false): value = value << 4 | UInt128(byte & 15)
                case (UInt8(ascii: "a")...UInt8(ascii: "f"), false): value = value << 4 | UInt128(byte & 15 + 9)
                default: return nil
                }
            }
            return JobID(high: UInt64(value >> 64), low: UInt64(truncatingIfNeeded: value))
        }
        guard let id = usual ?? JobID(spelled: spelling) else { return nil }
        self = id
    }
}
