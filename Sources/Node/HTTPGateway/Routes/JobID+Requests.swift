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
}
