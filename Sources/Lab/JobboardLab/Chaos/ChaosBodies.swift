import BoardRules
import Consensus

/// The details and results of jobs. They follow from a job's id, so that any reader can check them. A pure value.
///
/// Most are tiny, and some have exactly the limit. The large ones compress well, so they load the nodes' queues, memory and
/// network, but not the small disks.
struct ChaosBodies: Sendable {
    /// A body of this size makes its job a large one.
    static let largeBytes = 64 << 10
    /// A body repeats after this many bytes. It is a prime, so that misplaced pages show.
    private static let period = 1021
    private static let letters = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".utf8)

    /// The most that the cluster accepts, in bytes.
    let limit: Int

    init(format: UInt16) {
        limit = format < DataFormat.four.rawValue ? BoardLimits().oldJSONBytes : BoardLimits().jsonBytes
    }

    func details(of job: JobID, on board: String) -> [UInt8] { Self.text(sizes(of: job, on: board).details, seed: job.high) }
    func result(of job: JobID, on board: String) -> [UInt8] { Self.text(sizes(of: job, on: board).result, seed: job.low) }

    func isLarge(_ job: JobID, on board: String) -> Bool {
        let (details, result) = sizes(of: job, on: board)
        return max(details, result) >= Self.largeBytes
    }

    /// In a burst all details are large and most results small, since such consumes release far more than they send.
    func sizes(of job: JobID, on board: String) -> (details: Int, result: Int) {
        var random = SplitMix64(seed: job.high ^ job.low)
        guard board == ChaosBursts.board else { return (size(largeOneIn: 128, &random), size(largeOneIn: 128, &random)) }
        let details = min(limit, limit / 2 + Int(random.below(UInt64(limit))))
        return (details, size(largeOneIn: 8, &random))
    }

    /// Within its class, each power of two is equally likely. Those beyond the limit give the limit.
    private func size(largeOneIn odds: UInt64, _ random: inout SplitMix64) -> Int {
        let powers: Range<UInt64> = random.below(odds) == 0 ? 12..<22 : random.below(8) == 0 ? 6..<12 : 4..<6
        let least = UInt64(1) << (powers.lowerBound + random.below(UInt64(powers.count)))
        return min(limit, Int(least + random.below(least)))
    }

    private static func text(_ size: Int, seed: UInt64) -> [UInt8] {
        var random = SplitMix64(seed: seed)
        return string(ofSize: size, period: period, &random)
    }

    /// A JSON string of `size` bytes, including its quotes. Its random letters repeat after `period`.
    static func string(ofSize size: Int, period: Int, _ random: inout SplitMix64) -> [UInt8] {
        let length = min(size, period)
        var text: [UInt8] = []
        text.reserveCapacity(size + 10)
        while text.count < length {
            var luck = random.next()
            for _ in 0..<10 {
                text.append(letters[Int(luck & 63)])
                luck >>= 6
            }
        }
        text.removeLast(text.count - length)
        while text.count < size { text += Array(text.prefix(size - text.count)) }
        text[0] = UInt8(ascii: "\"")
        text[size - 1] = UInt8(ascii: "\"")
        return text
    }
}
