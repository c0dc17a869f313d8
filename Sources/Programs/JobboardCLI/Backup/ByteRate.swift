import ArgumentParser
import BoardRules

/// A number of bytes per second as an argument: `500000`, `1.5MB`, `20 MiB/s`. As in curl and rsync, a bare `K`, `M` or `G` is a
/// power of 1024.
struct ByteRate: ExpressibleByArgument, Equatable {
    private static let units: [String: Double] = [
        "b": 1, "kb": 1e3, "mb": 1e6, "gb": 1e9, "k": 0x1p10, "m": 0x1p20, "g": 0x1p30, "kib": 0x1p10, "mib": 0x1p20,
        "gib": 0x1p30,
    ]

    /// At least 1.
    let bytesPerSecond: Double

    init?(argument: String) {
        var text = Spelling.trimmed(argument).lowercased()[...]
        if text.hasSuffix("/s") { text.removeLast(2) }
        let number = text.prefix { $0.isASCII && ($0.isNumber || $0 == ".") }
        let unit = Self.units[Spelling.trimmed(text.dropFirst(number.count))]
        let rate = if let unit { Double(number).map { $0 * unit } } else { Spelling.wholeNumber(text).map { Double($0) } }
        guard let rate, rate >= 1, rate.isFinite else { return nil }
        bytesPerSecond = rate
    }
}
