import BoardRules
import FoundationEssentials
import NIOConcurrencyHelpers
import WireFormat

/// The time of day, for answers.
enum Clock {
    static var now: JobTimestamp { JobTimestamp(milliseconds: Int64(Date().timeIntervalSince1970 * 1000)) }

    private static let days = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"]
    private static let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]

    private static let lastHeader = NIOLockedValueBox((second: Int64.min, text: ""))

    /// The `Date` header, which is formatted once a second.
    static var header: String {
        let now = now
        return lastHeader.withLockedValue { last in
            if last.second != now.milliseconds / 1000 { last = (now.milliseconds / 1000, headerText(now)) }
            return last.text
        }
    }

    /// As header fields have it (RFC 9110, section 5.6.7), such as `Sun, 06 Nov 1994 08:49:37 GMT`.
    static func headerText(_ time: JobTimestamp) -> String {
        // 2026-03-01T12:00:00.250Z
        let text = Array(RFC3339.text(time).utf8)
        func part(_ range: Range<Int>) -> String { String(decoding: text[range], as: UTF8.self) }
        let day = days[Int(time.milliseconds / 86_400_000 % 7)]
        let month = months[(Int(part(5..<7)) ?? 1) - 1]
        return "\(day), \(part(8..<10)) \(month) \(part(0..<4)) \(part(11..<19)) GMT"
    }
}
