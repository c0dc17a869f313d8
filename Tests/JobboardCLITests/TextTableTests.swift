import BoardRules
import CommandSupport
import Testing

@testable import JobboardCLI

@Suite struct TextTableTests {
    @Test func `columns are aligned and lines have no space at their end`() {
        var table = TextTable([.init("NAME"), .init("N", .right), .init("WHO")])
        table.add(["resize", "7", "me"])
        table.add(["a", "1200", ""])
        #expect(
            table.text == """
                NAME       N  WHO
                resize     7  me
                a       1200

                """)
    }

    @Test func `what would move the cursor is replaced`() {
        #expect(TextTable.printable("a\u{1B}[2Jb\n\u{202E}c") == "a\u{FFFD}[2Jb \u{FFFD}c")
        #expect(Console.printable("a\u{1B}[2Jb\n\u{202E}c") == "a [2Jb  c")
    }

    @Test(arguments: ["\u{115F}", "\u{1160}", "\u{3164}", "\u{FFA0}", "\u{34F}", "\u{17B4}", "\u{200B}"])
    func `an invisible filler is replaced`(filler: String) {
        #expect(TextTable.printable("a\(filler)b") == "a\u{FFFD}b")
        #expect(Console.printable("a\(filler)b") == "a b")
    }

    @Test func `a long cell is cut`() {
        let exact = String(repeating: "x", count: TextTable.widest)
        #expect(TextTable.printable(exact) == exact)
        #expect(TextTable.printable(exact + "y") == exact.dropLast() + "…")
    }

    @Test(arguments: [("abc", 3), ("é", 1), ("e\u{301}", 1), ("日本", 4), ("🦊", 2), ("", 0)])
    func `a text is as wide as a terminal shows it`(text: String, columns: Int) {
        #expect(TextWidth.columns(of: text) == columns)
    }

    @Test func `wide characters keep the columns aligned, and are cut whole`() {
        var table = TextTable([.init("NAME"), .init("N")])
        table.add(["日本", "1"])
        table.add(["ab", "2"])
        #expect(table.text(within: nil) == "NAME  N\n日本  1\nab    2\n")
        #expect(TextWidth.cut("日本語", to: 6) == "日本語")
        #expect(TextWidth.cut("日本語", to: 5) == "日本…" && TextWidth.cut("日本語", to: 4) == "日…")
    }

    @Test func `a narrow terminal gets fewer columns, then shorter cells`() {
        var table = TextTable([.init("ID"), .init("NAME", .left, .cut), .init("PRIORITY", .left, .optional), .init("AGE")])
        table.add(["0123456789", "a-name-of-some-length", "NORMAL", "5s"])
        func row(_ width: Int) -> Substring? { table.text(within: width).split(separator: "\n").last }
        #expect(row(48) == "0123456789  a-name-of-some-length  NORMAL    5s")
        #expect(row(40) == "0123456789  a-name-of-so…  NORMAL    5s")
        #expect(row(37) == "0123456789  a-name-of-some-leng…  5s")
        #expect(row(20) == "0123456789  a-nam…  5s")
    }

    @Test func `a column in which no row has anything is left out`() {
        var table = TextTable([.init("A"), .init("B"), .init("C")])
        table.add(["1", "", "3"])
        #expect(table.text == "A  C\n1  3\n")
    }
}

@Suite struct JobRowTests {
    private static let now = JobTimestamp(milliseconds: 1_000_000)

    private static func job(_ change: (inout Job) -> Void = { _ in }) -> Job {
        var job = Job(
            id: JobID(high: 0, low: 1), board: "b", name: "n", details: [], priority: .high,
            createdOn: JobTimestamp(milliseconds: 940_000), position: 1, lastModified: now)
        change(&job)
        return job
    }

    @Test func `a job that is gone has a row, too`() {
        var job = Self.job()
        job.isPartial = true
        job.isGone = true
        let cells = JobRow.cells(of: job, now: Self.now)
        #expect(cells.count == JobRow.columns.count && cells[2] == "GONE")
    }

    @Test func `a free job shows its age`() {
        #expect(
            JobRow.cells(of: Self.job(), now: Self.now)
                == ["00000000-0000-0000-0000-000000000001", "n", "UNCLAIMED", "HIGH", "-", "-", "1m old", "", "", "", ""])
    }

    @Test func `a claimed job shows its owner its fence and what is left of the lease`() {
        let job = Self.job {
            $0.state = .claimed
            $0.owner = "w1"
            $0.fence = 42
            $0.leaseUntil = JobTimestamp(milliseconds: 1_030_000)
        }
        #expect(Array(JobRow.cells(of: job, now: Self.now)[2...]) == ["CLAIMED", "HIGH", "w1", "42", "30s left", "", "", "", ""])
        #expect(JobRow.time(of: job, now: JobTimestamp(milliseconds: 1_030_000)) == "lease expired")
    }

    @Test func `a job that has failed shows how often, and why it did last`() {
        let job = Self.job {
            $0.state = .trashed
            $0.failureCount = 3
            $0.changeRare {
                $0.maxFailures = 3
                $0.lastFailure = "no space"
            }
        }
        #expect(Array(JobRow.cells(of: job, now: Self.now)[9...]) == ["3 of 3", "no space"])
    }

    @Test func `a delayed job shows when it can be claimed`() {
        let job = Self.job { $0.changeRare { $0.notBefore = JobTimestamp(milliseconds: 1_005_000) } }
        #expect(JobRow.time(of: job, now: Self.now) == "in 5s")
        #expect(JobRow.time(of: job, now: JobTimestamp(milliseconds: 1_005_000)) == "1m 5s old")
    }
}

@Suite struct ProgressBarTests {
    @Test(arguments: [(0, 0, 0), (1, 33, 10), (2, 66, 20), (3, 100, 30), (4, 100, 30)] as [(UInt64, Int, Int)])
    func `the bar is as long as the share`(done: UInt64, percent: Int, filled: Int) {
        let bar = String(repeating: "█", count: filled) + String(repeating: "░", count: ProgressBar.width - filled)
        let padding = String(repeating: " ", count: 3 - "\(percent)".count)
        #expect(ProgressBar.text(done: done, of: 3, "x") == "\(bar) \(padding)\(percent)%  x")
    }

    @Test func `almost all is not all`() {
        #expect(ProgressBar.text(done: 9999, of: 10_000, "").contains("░  99%"))
    }

    @Test func `nothing of nothing is all`() {
        #expect(ProgressBar.text(done: 0, of: 0, "").contains("100%"))
    }
}

@Suite struct FiguresTests {
    @Test(arguments: [(0, "0"), (999, "999"), (1000, "1,000"), (1_234_567, "1,234,567"), (-1234, "-1,234")])
    func `digits are grouped by three`(number: Int, text: String) {
        #expect(Figures.grouped(number) == text)
    }

    @Test(
        arguments: [(0, "0 B"), (1023, "1023 B"), (1024, "1.0 KiB"), (4_404_019, "4.2 MiB"), (.max, "16.0 EiB")]
            as [(UInt64, String)])
    func `bytes get a unit`(count: UInt64, text: String) {
        #expect(Figures.bytes(count) == text)
    }

    @Test(
        arguments: [(1.25, 1, "1.3"), (0.05, 2, "0.05"), (2, 0, "2"), (-0.001, 2, "0.00"), (-1.5, 1, "-1.5")]
            as [(Double, Int, String)])
    func `digits behind the point are as many as asked`(value: Double, digits: Int, text: String) {
        #expect(Figures.fixed(value, digits) == text)
    }
}
