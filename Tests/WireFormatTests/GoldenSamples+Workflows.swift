import BoardRules
import WireFormat

/// What format 4 adds for steps, signals, children and hooks.
extension GoldenSamples {
    private static var everyStep: StepRequest {
        let steps = [
            NewStep("a", .value([0x31])), NewStep("b", .error([0x32])), NewStep("c", .unstored),
            NewStep("d", .sleep(.after(milliseconds: 300))), NewStep("e", .sleep(.at(moment))), NewStep("f", .signal("s")),
            NewStep("g", .signal("s", timeout: .after(milliseconds: 300))),
            NewStep("h", .child(NewJob(id: id, name: "n"), isDetached: true)),
        ]
        return StepRequest(credential, steps: steps, childBoard: "e", wait: StepWait(["f", "h"]))
    }

    private static let oneStep = Command.workflow(.record(StepRequest(credential, steps: [NewStep("a", .value([0x31]))])))
    private static let signal = Command.workflow(.signal(board: "d", to: .job(id), name: "s", value: [0x31]))

    private static var hookedPost: NewJob {
        var job = NewJob(id: id, name: "n")
        job.onTrash = NewJob(id: id, name: "n")
        job.changeWorkflow { $0.hookJob = id }
        return job
    }

    private static var claimWithSteps: ClaimNext {
        var want = ClaimNext(board: "d", who: "w", count: 2)
        want.stepSupport = .steps
        return want
    }

    private static var workflowJob: Job {
        let later = JobTimestamp(milliseconds: 2000)
        let link = JobLink(board: "e", id: id, position: 8)
        var call = JobStep("c", .child, startedOn: moment)
        var wait = JobStep("w", .signal, startedOn: moment)
        call.settle(as: .done, at: later)
        call.subject = .child(link)
        call.isReferenced = true
        wait.subject = .signal("s")
        wait.until = later
        var values = hookedPost.workflow?.values ?? JobWorkflow.Values()
        values.steps = StepList([call, wait])
        values.inbox = [JobSignal("t", value: [0x31], sentOn: moment)]
        values.suspension = JobSuspension(for: [1], of: values.steps, needsAll: true, since: moment)
        values.caller = JobCaller(link, isDetached: true, lead: 3)
        values.hasWaited = true
        values.omitted = 4
        var job = bareJob
        job.changeRare {
            $0.extras = JobExtras.changing(nil) {
                $0.marks = .isSetAside
                $0.workflow = JobWorkflow(values)
            }
        }
        return job
    }

    private static var suspendedBoard: BoardsPage.Board {
        var summary = board
        summary.flow.suspended = 2
        return summary
    }

    static let workflowCommands = [
        command(
            "record", .workflow(.record(everyStep)),
            "1000ac0205010f016400112233445546778899aabbccddeeff0177090165080161000131016201013201630201640300ac02"
                + "01650301d00f01660401730001670401730100ac02016805000200112233445546778899aabbccddeeff016e000102016601"
                + "68"),
        command(
            "suspend for any", .workflow(.record(StepRequest(credential, steps: [], wait: StepWait(["a"], needsAll: false)))),
            "1000ac02050105016400112233445546778899aabbccddeeff01770900010161"),
        command(
            "signal", signal,
            "1100ac02050100016400112233445546778899aabbccddeeff01730131"),
        command(
            "signal by key", .workflow(.signal(board: "d", to: .key("k"), name: "s", value: [])),
            "1100ac020501010164016b017300"),
        command(
            "restore keeping steps", .workflow(.restore(board: "d", job: id, .keepSteps, revives: true)),
            "1200ac02050101016400112233445546778899aabbccddeeff"),
        command(
            "restore afresh", .workflow(.restore(board: "d", job: id, .afresh, revives: false)),
            "1200ac02050102016400112233445546778899aabbccddeeff"),
        command(
            "restore from a step", .workflow(.restore(board: "d", job: id, .fromStep("a"), revives: false)),
            "1200ac02050104016400112233445546778899aabbccddeeff0161"),
        command(
            "post with a hook", .post(board: "d", jobs: [hookedPost]),
            "0300ac02050101640180400200112233445546778899aabbccddeeff016e0080800103000200000000000000000000000000"
                + "000000016e0000112233445546778899aabbccddeeff"),
        command(
            "claim that sees steps", .claim(board: "d", job: id, who: "w", leaseMilliseconds: nil, stepSupport: .steps),
            "0400ac02050104016400112233445546778899aabbccddeeff0177"),
        command(
            "claimNext that sees steps", .claimNext(claimWithSteps),
            "0500ac020501100164017702"),
        command(
            "bulk cancel of waiting jobs",
            .startBulk(BulkRequest(board: "d", filter: JobFilter([.waitsFor("s")]), action: .cancel)),
            "2800ac0205011001640110017303"),
        command(
            "exchange with steps", .exchange([oneStep, signal]),
            "0d00ac020501021001016400112233445546778899aabbccddeeff0177090101610001311100016400112233445546778899"
                + "aabbccddeeff01730131"),
    ]

    static let workflowRequests = [
        request(
            "steps", .read(.flow(board: "d", .steps(id, from: "1", limit: 5)), fresh: true),
            "1b00000064c801000101640800112233445546778899aabbccddeeff013105")
    ]

    static let workflowResponses = [
        response(
            "job with a workflow", .job(workflowJob),
            "ac00000007c801a500000080808002000200112233445546778899aabbccddeeff0164016e00d00f0107000080c00110ff01"
                + "000200000000000000000000000000000000016e0000112233445546778899aabbccddeeff02190301016300d00fa01f0165"
                + "00112233445546778899aabbccddeeff08060200017700d00fa01f01730101740131d00fd00f060200017700d00fa01f0173"
                + "01010101016500112233445546778899aabbccddeeff08010304"),
        response(
            "boards with suspended jobs", .boards(BoardsPage(boards: [suspendedBoard], next: nil, position: 7)),
            "1600000013c801060701010164050302ac0201d00f0000000002"),
        response(
            "board with suspended jobs", .board(BoardStatus(summary: suspendedBoard, pauses: [], settings: BoardSettings())),
            "150000001fc801010164050302ac0201d00f00000000000002"),
    ]
}
