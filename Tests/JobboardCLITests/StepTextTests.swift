import BoardRules
import CommandSupport
import Testing
import WireFormat

@testable import JobboardCLI

@Suite struct StepTextTests {
    private static let start = JobTimestamp(milliseconds: 1_000_000)
    private static let now = JobTimestamp(milliseconds: 1_090_000)

    /// It has a result, and waits for a signal or a child. `mark` is in every text that a user chooses.
    private static func suspended(mark: String = "") -> Job {
        var charge = JobStep("charge\(mark)", .value, startedOn: start)
        charge.settle(as: .done, value: Array("\"ch_1\(mark)\"".utf8), at: start)
        var wait = JobStep("approval", .signal, startedOn: start)
        wait.subject = .signal("approved\(mark)")
        wait.until = start.adding(milliseconds: 3_600_000)
        var call = JobStep("label", .child, startedOn: start)
        call.subject = .child(JobLink(board: "print", id: JobID(high: 0, low: 2), position: 2))
        var job = Job(
            id: JobID(high: 0, low: 1), board: "b", name: "n", details: [], priority: .normal, createdOn: start, position: 1,
            lastModified: start)
        job.changeWorkflow { values in
            values.steps = StepList([charge, wait, call])
            values.inbox = [JobSignal("note\(mark)", value: Array("7".utf8), sentOn: start)]
            values.suspension = JobSuspension(for: [1, 2], of: values.steps, needsAll: false, since: start)
        }
        return job
    }

    @Test func `a card and a row say what a job waits for and since when`() {
        let card = JobCard.text(of: Self.suspended(), now: Self.now)
        #expect(card.contains("waits for      signal approved or 1 more, for 1m 30s since 1970-01-01T00:16:40.000Z, until 1970"))
        #expect(
            card.hasSuffix(
                """
                steps          charge: done, "ch_1"
                               approval: signal approved pending, until 1970-01-01T01:16:40.000Z
                               label: child 00000000-0000-0000-0000-000000000002 on print pending
                inbox          note: sent 1970-01-01T00:16:40.000Z, 7

                """))
        #expect(JobRow.cells(of: Self.suspended(), now: Self.now).contains("signal approved or 1 more, for 1m 30s"))
    }

    @Test func `users' words can't control the terminal`() {
        let card = JobCard.text(of: Self.suspended(mark: "\u{9b}2J\u{202e}"), now: Self.now)
        #expect(card.contains("2J") && !card.unicodeScalars.contains { $0 == "\u{9b}" || $0 == "\u{202e}" })
    }

    @Test func `a card shows only the last steps`() {
        let lines = StepText.lines(of: (1...500).map { JobStep("s\($0)", .sleep, startedOn: Self.start) })
        #expect(lines.count == 21 && lines[0].hasPrefix("480 earlier") && lines[20] == "s500: sleep pending")
    }

    @Test func `a printed job gives its copy the same steps, signals and wait`() throws {
        var writer = JSONWriter()
        writer.write(Self.suspended(), duplicate: false)
        let filed = try FiledJob(try JSONReader.read(writer.bytes), of: writer.bytes, name: nil)
        let job = try #require(filed.listed).job(filed.job, on: "b", place: 1, now: Self.start)
        let copy = try #require(StepCopy(job, awaitsCompensation: false))
        #expect(copy.steps.map(\.state) == [.done, .pending, .pending] && copy.steps[0].value == Array("\"ch_1\"".utf8))
        #expect(copy.steps[1].signal == "approved" && copy.steps[1].until == Self.suspended().steps[1].until)
        #expect(copy.signals.map(\.name) == ["note"] && copy.wait == StepWait(["approval", "label"], needsAll: false))
        #expect(filed.listed?.obstacle != nil)
    }

    @Test func `a stack keeps the last lines that fit, and only while the job has room`() throws {
        let lines = (1...20).map { "\($0)" + String(repeating: "é", count: 200) }
        let outcome = StepProcess.Outcome(end: .exited(1), lastErrorLines: lines)
        func stack(in job: Job) throws -> String? {
            try JSONReader.read(outcome.errorJSON(in: job)).members?.first { $0.name == "stack" }?.value.string
        }
        var job = Self.suspended()
        #expect(try stack(in: job) == lines.suffix(10).joined(separator: "\n"))
        job.changeWorkflow { $0.steps[0].value = [UInt8](repeating: 0x31, count: 1 << 20) }
        #expect(try stack(in: job) == nil)
    }

    @Test func `a request has at most a thousand steps and about a megabyte`() {
        #expect(NewStep.batches((0..<2001).map { NewStep("\($0)", .unstored) }).map(\.count) == [1000, 1000, 1])
        let large = NewStep("a", .value([UInt8](repeating: 0x31, count: 600_000)))
        #expect(NewStep.batches([large, large, large]).map(\.count) == [2, 1])
    }
}
