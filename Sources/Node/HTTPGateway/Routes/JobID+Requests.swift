import BoardRules
import Glibc
import NIOConcurrencyHelpers

extension JobID {
    /// Asks the system's generator for many ids at a time, since each call is a system call.
    private struct Supply: RandomNumberGenerator {
        /// 256 bytes, the most that it gives at once.
        private var words = [UInt64](repeating: 0, count: 32)
        private var left = 0

        mutating func next() -> UInt64 {
            if left == 0 {
                guard getentropy(&words, 8 * 32) == 0 else { return .random(in: 0 ... .max) }
                left = words.count
            }
            left -= 1
            return words[left]
        }
    }

    private static let supply = NIOLockedValueBox(Supply())

    static func next() -> JobID { supply.withLockedValue { random(using: &$0) } }

    /// Like `init(spelled:)`, which is generic and slow, with a fast path for the usual form.
    init?(argument: String) {
        var text = argument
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
        guard let id = usual ?? JobID(spelled: argument) else { return nil }
        self = id
    }
}
