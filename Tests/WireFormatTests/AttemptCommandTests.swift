import BoardRules
import Testing

@testable import WireFormat

struct AttemptCommandTests {
    private let claim = ClaimCredential(board: "b", job: JobID(high: 0, low: 0), who: "w")
    private let owner: [UInt8] = [1, 98] + [UInt8](repeating: 0, count: 16) + [1, 119]

    private func encoded(_ command: Command) throws -> [UInt8] {
        let calls = [SessionCommand(session: 1, sequence: 1, acknowledgedBelow: 1, command: command)]
        let bytes = CommandCodec.encode(calls)
        #expect(try bytes.withUnsafeBytes { try CommandCodec.decode($0, count: 1) } == calls)
        return bytes
    }

    @Test func `a claim's support for attempts is only a flag`() throws {
        var want = ClaimNext(board: "b", who: "w")
        want.stepSupport = .attempts
        #expect(try encoded(.claimNext(want)) == [5, 0, 1, 1, 0, 0xd0, 0x08, 1, 98, 1, 119, 1])
        let byID = Command.claim(board: "b", job: claim.job, who: "w", leaseMilliseconds: nil, stepSupport: .attempts)
        #expect(try encoded(byID) == [4, 0, 1, 1, 0, 0x1c] + owner)
    }

    @Test func `attempts, holds and late results have these bytes`() throws {
        var want = StepRequest(claim, steps: [NewStep("p", .attempt(of: "a", error: [49], delayMilliseconds: 5))])
        want.recordsErrors = true
        want.handled = ["c"]
        want.hold = "x"
        want.steps[0].runMilliseconds = 7
        let samples: [(command: WorkflowCommand, start: [UInt8], end: [UInt8])] = [
            (.record(want), [16, 0, 1, 1, 0, 0x80, 0x0f], [1, 1, 112, 6, 1, 97, 1, 49, 1, 5, 7, 1, 1, 99, 1, 120]),
            (.continueWith(claim, details: [49], unread: [], recordsErrors: true), [19, 0, 1, 1, 0, 2], [1, 49, 0]),
            (.atMostOnce(claim, leaseMilliseconds: 5), [6, 0, 1, 1, 0, 0x12], [5]),
            (.windUp(claim, steps: [], hasEnded: true, result: [49]), [23, 0, 1, 1, 0, 6], [0, 1, 49]),
        ]
        for (command, start, end) in samples {
            #expect(try encoded(.workflow(command)) == start + owner + end)
        }
    }

    @Test func `what format 6 adds to a workflow comes last`() throws {
        let time = JobTimestamp(milliseconds: 1)
        var pause = JobStep("p", .sleep, startedOn: time)
        pause.subject = .attempt("a")
        pause.runMilliseconds = 7
        pause.order = 3
        pause.isHandled = true
        var waiting = pause
        waiting.order = 0
        waiting.isHandled = false
        var values = JobWorkflow.Values()
        values.steps = StepList([pause])
        values.undone = [pause]
        values.suspension = JobSuspension(for: [0], of: StepList([waiting]), needsAll: true, since: time)
        values.errorRecording = .held(WorkflowHold(reason: "x", since: time, count: 2))
        let workflow = try #require(JobWorkflow(values))
        var writer = ByteWriter()
        writer.workflow(workflow)
        let bytes = writer.withBytes { Array($0) }
        #expect(bytes.suffix(10).prefix(8) == [7, 1, 97, 7, 1, 97, 1, 120] && bytes.last == 2)
        let decoded = try bytes.withUnsafeBytes { buffer in
            var reader = ByteReader(buffer)
            return try reader.workflow(isPosted: false)
        }
        #expect(decoded == workflow)
    }
}
