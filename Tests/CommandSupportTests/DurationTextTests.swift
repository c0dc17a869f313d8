import Testing

@testable import CommandSupport

@Suite struct DurationTextTests {
    @Test(
        arguments: [
            ("500ms", 500), ("5s", 5000), ("5", 5000), ("2m", 120_000), ("1h", 3_600_000), ("7d", 604_800_000), ("1.5s", 1500),
            ("0.25", 250), ("0", 0), ("0ms", 0), ("1.0004s", 1000), ("3650d", 315_360_000_000),
            (" 1 s ", 1000), ("2D", 172_800_000), ("5 min", 300_000), ("1h30m", 5_400_000), ("1 hour 30 mins", 5_400_000),
            ("1w", 604_800_000), (".5s", 500), ("PT5M", 300_000), ("P1DT2H", 93_600_000), ("1:30:00", 5_400_000),
        ] as [(String, Int64)])
    func `a duration is read in milliseconds`(text: String, milliseconds: Int64) {
        #expect(DurationText.parse(text) == .milliseconds(milliseconds))
    }

    @Test(arguments: [
        "", "s", "ms", "-1s", "+1s", "1h30", "30m1h", "5M", "P1M", "P", "1y", "1:30", "1.s", "1..5s", "0x10", "1e3", "nan", "inf",
        "٣s",
        "36526d", "99999999999999999999", "0.0001s",
    ])
    func `what is no duration is refused`(text: String) {
        #expect(DurationText.parse(text) == nil)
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
