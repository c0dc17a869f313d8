public import ArgumentParser
import BoardRules

/// Durations as arguments and in tables.
package enum DurationText {
    package static func parse(_ text: String) -> Duration? {
        Spelling.milliseconds(text).flatMap { $0 <= BoardLimits().delayMilliseconds ? .milliseconds(Int64($0)) : nil }
    }

    /// For tables: the two largest units at most, such as `4m`, `3h 20m`, `250ms`.
    package static func say(milliseconds: Int64) -> String {
        let seconds = milliseconds / 1000
        return switch milliseconds {
        case ..<1000: "\(max(0, milliseconds))ms"
        case ..<60_000: "\(seconds)s"
        case ..<3_600_000: pair(seconds / 60, "m", seconds % 60, "s")
        case ..<86_400_000: pair(seconds / 3600, "h", seconds / 60 % 60, "m")
        default: pair(seconds / 86_400, "d", seconds / 3600 % 24, "h")
        }
    }

    private static func pair(_ large: Int64, _ largeUnit: String, _ small: Int64, _ smallUnit: String) -> String {
        small == 0 ? "\(large)\(largeUnit)" : "\(large)\(largeUnit) \(small)\(smallUnit)"
    }
}

extension Duration: @retroactive ExpressibleByArgument {
    /// Reads a duration as `DurationText` does.
    public init?(argument: String) {
        guard let duration = DurationText.parse(argument) else { return nil }
        self = duration
    }

    /// The text that would be typed for it.
    public var defaultValueDescription: String {
        DurationText.say(milliseconds: inMilliseconds)
    }
}

extension Duration {
    /// In whole milliseconds, rounded towards zero.
    package var inMilliseconds: Int64 {
        components.seconds * 1000 + components.attoseconds / 1_000_000_000_000_000
    }

    /// In seconds, with the fraction.
    package var inSeconds: Double {
        Double(components.seconds) + Double(components.attoseconds) / 1e18
    }
}
