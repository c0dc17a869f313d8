import Foundation
import Testing

@testable import CommandSupport

@Suite struct DurationTextTests {
    /// The table has the milliseconds of each text, or null if it is refused. The console and Python are tested against it too.
    @Test func `durations are read as the shared table says`() throws {
        let file = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .appending(path: "durations.json")
        let table = try JSONDecoder().decode([String: Int64?].self, from: Data(contentsOf: file))
        #expect(table.count > 50)
        for (text, milliseconds) in table {
            let expected: Duration? = milliseconds.map { Duration.milliseconds($0) }
            #expect(DurationText.parse(text) == expected, "'\(text)'")
        }
    }

    @Test(
        arguments: [
            (-5, "0ms"), (250, "250ms"), (59_999, "59s"), (60_000, "1m"), (61_000, "1m 1s"), (12_000_000, "3h 20m"),
            (90_000_000, "1d 1h"),
        ] as [(Int64, String)])
    func `a duration is said in two units at most`(milliseconds: Int64, text: String) {
        #expect(DurationText.say(milliseconds: milliseconds) == text)
    }
}
