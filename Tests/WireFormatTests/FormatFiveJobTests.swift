import BoardRules
import Testing

@testable import WireFormat

/// Golden bytes of what format 5 adds to jobs and events, as `Docs/Formats/Workflows.md` describes it.
struct FormatFiveJobTests {
    private let id = GoldenSamples.id
    private let idHex = "00112233445546778899aabbccddeeff"
    /// Its bytes are d00f.
    private let moment = GoldenSamples.moment

    private func check<Value: Equatable>(
        _ value: Value, is parts: [String], write: (inout ByteWriter, Value) -> Void, read: (inout ByteReader) throws -> Value?
    ) throws {
        var writer = ByteWriter()
        write(&writer, value)
        #expect(GoldenSample("", writer.bytes, "").hex == parts.joined())
        try writer.bytes.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            let back = try read(&reader)
            #expect(back == value && reader.remaining == 0)
        }
    }

    private func check(_ values: JobWorkflow.Values, is parts: String...) throws {
        let workflow = try #require(JobWorkflow.changing(nil) { $0 = values })
        try check(workflow, is: parts, write: { $0.workflow($1) }, read: { try $0.workflow(isPosted: false) })
    }

    private func result(order: UInt32) -> JobStep {
        var step = JobStep("a", .value, startedOn: moment)
        step.settle(as: .failed, value: [0x31], at: moment)
        step.order = order
        step.isUnhandled = true
        return step
    }

    /// Flags 0, 6 and 7; a failed result.
    private let resultHex = "c101" + "0002" + "0161" + "0131" + "d00fd00f"

    @Test func `the rests of steps follow all fields of format 4`() throws {
        var lost = JobStep("b", .sleep, startedOn: moment)
        lost.withdraw(at: moment)
        lost.digest = 0x0102_0304_0506_0708
        lost.race = 2
        var values = JobWorkflow.Values()
        values.steps = StepList([result(order: 300), lost])
        values.inbox = [JobSignal("s", value: [], sentOn: moment)]
        // The second step has flags 0, 5, 8 and 9.
        let lostHex = "a106" + "0103" + "0162" + "00" + "d00fd00f"
        let inbox = "01" + "0173" + "00" + "d00f"
        try check(values, is: "0c", "02", resultHex, lostHex, inbox, "ac02", "0807060504030201", "0200")
    }

    @Test func `a late step has flag 10`() throws {
        var step = result(order: 1)
        var values = JobWorkflow.Values()
        step.isUnhandled = false
        step.isLate = true
        values.steps = StepList([step])
        try check(values, is: "04", "01", "8109", "0002" + "0161" + "0131" + "d00fd00f", "01")
    }

    @Test func `the step in a suspension has no rest`() throws {
        var nap = JobStep("b", .sleep, startedOn: moment)
        nap.until = moment
        nap.race = 1
        var values = JobWorkflow.Values()
        values.steps = StepList([nap])
        values.suspension = JobSuspension(for: [0], of: values.steps, needsAll: false, since: moment)
        let fields = "0100" + "0162" + "00" + "d00fd00f"
        try check(values, is: "14", "01", "8204", fields, "d00f", "02", fields, "01", "00", "0100", "0100")
    }

    @Test func `the further fields of a workflow keep their order`() throws {
        var run = CancelledRun(owner: "w", fence: 9, until: moment)
        run.hookJob = id
        run.delaysRestore = true
        var values = JobWorkflow.Values()
        values.rank = 63
        values.needsRaces = true
        values.countsAtLastStep = FailureCounts(failures: 4, lostClaims: 5)
        values.cancelledRun = run
        values.lostSignals = 300
        values.undone = [result(order: 6)]
        try check(values, is: "807e", "3f", "0405", "03017709d00f", idHex, "ac02", "01", resultHex, "06")
    }

    @Test func `each further field of a workflow has its own bit`() throws {
        var reset = CancelledRun(owner: "w", fence: 9, until: moment)
        reset.isReset = true
        let samples: [(change: (inout JobWorkflow.Values) -> Void, hex: String)] = [
            ({ $0.rank = 1 }, "800201"), ({ $0.needsRaces = true }, "8004"), ({ $0.countsAtLastStep.lostClaims = 1 }, "80080001"),
            ({ $0.cancelledRun = reset }, "801004017709d00f"), ({ $0.lostSignals = 1 }, "802001"), ({ $0.undone = [] }, "804000"),
        ]
        for (change, hex) in samples {
            var values = JobWorkflow.Values()
            change(&values)
            try check(values, is: hex)
        }
    }

    @Test func `a library's default limit is flag 14 of a posted job`() throws {
        var job = NewJob(id: id, name: "n")
        job.maxFailures = 20
        job.isMaxFailuresDefault = true
        try check(job, is: ["c08001", "02", idHex, "016e", "00", "14"], write: { $0.newJob($1) }, read: { try $0.newJob() })
    }

    @Test func `flags 24 and 25 of a job have no fields`() throws {
        let fields = "0002" + idHex + "0164" + "016e" + "00" + "d00f" + "01" + "070000"
        var limited = GoldenSamples.bareJob
        var raced = GoldenSamples.bareJob
        limited.changeRare {
            $0.maxFailures = 20
            $0.isMaxFailuresDefault = true
        }
        raced.ownerSeesRaces = true
        try check(limited, is: ["80828008", fields, "14"], write: { $0.job($1) }, read: { try $0.job() })
        try check(raced, is: ["80808010", fields], write: { $0.job($1) }, read: { try $0.job() })
    }

    @Test func `continuing, late steps and lost signals are the events 21 to 23`() {
        #expect([JobEvent.Kind.continued, .recordedLate, .signalsLost].map(\.rawValue) == [21, 22, 23])
    }
}
