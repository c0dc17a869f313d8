import BoardRules
import WireFormat

/// The keys of one operation, checked separately. Both readers fill it, so that the rules between keys exist once.
struct OperationFields {
    enum Action: String, CaseIterable {
        case post, claim, extend, consume, abandon, trash
        case claimNext = "claim_next"
        case record, signal, `continue`
    }

    struct Recording {
        var steps: [NewStep] = []
        var childBoard: String?
        var wait: StepWait?
        var isRace = false
        var unhandled: [String] = []
        var unread: [String] = []
        var recordsErrors = false
        var handled: [String] = []
        var hold: String?

        func command(for claim: ClaimCredential) -> WorkflowCommand {
            var want = StepRequest(claim, steps: steps, childBoard: childBoard, wait: wait)
            want.isRace = isRace
            want.unhandled = unhandled
            want.unread = unread
            want.recordsErrors = recordsErrors
            want.handled = handled
            want.hold = hold
            return .record(want)
        }
    }

    var action = Action.post
    /// The board, the worker and the lease of any action, and what claims ask for or the name of a signal. An empty board or
    /// worker is missing.
    var want: ClaimNext
    var sources = MultiBoardClaim.Sources()
    var job = JobID(high: 0, low: 0)
    var fence: UInt64?
    var delayMilliseconds: UInt64?
    /// The failure of an abandon, or the reason of a trash.
    var text: String?
    var isUnstarted = false
    /// The result of a consume, the progress of an extend, the value of a signal, or the details of a continue.
    var json: [UInt8]?
    var checkpoint: [UInt8]?
    var isAtMostOnce = false
    /// The jobs of a post, or the follow-ups of a consume.
    var newJobs: [NewJob] = []
    var returnsJob = false
    var recording = Recording()
    /// Names the job of a signal, instead of `job`.
    var key: String?

    var boards: [MultiBoardClaim.Board] {
        get { sources.boards }
        set { sources.boards = newValue }
    }

    /// The jobs that the operation may create.
    var createdJobs: [NewJob] { action == .record ? recording.steps.compactMap(\.child) : newJobs }

    /// A name that is there twice counts once.
    mutating func ask(for names: [String]) {
        var seen: Set<String> = []
        want.names = names.filter { seen.insert($0).inserted }
    }

    /// For a claim of the next jobs, that from `want.board`.
    func command() throws(Problem) -> Command {
        guard !want.board.isEmpty || !boards.isEmpty else { throw .missing("board") }
        guard action != .post else { return .post(board: want.board, jobs: newJobs) }
        guard !want.who.isEmpty || action == .signal else { throw .missing("who") }
        guard want.session == nil || want.leaseMilliseconds == nil else { throw .leaseWithSession }
        let claim = ClaimCredential(board: want.board, job: job, who: want.who, fence: fence)
        switch action {
        case .post, .claimNext:
            guard want.name == nil || want.names.isEmpty else {
                throw .invalid("name and names are mutually exclusive", key: "names")
            }
            guard want.namesBytes <= Schemas.limits.claimNamesBytes else {
                throw .invalid("names can have at most \(Schemas.limits.claimNamesBytes) bytes in all", key: "names")
            }
            guard !sources.isInOrder || boards.allSatisfy({ $0.weight == nil }) else {
                throw .invalid("in_order and weights are mutually exclusive", key: "in_order")
            }
            return .claimNext(want)
        case .claim:
            return .claim(
                board: want.board, job: job, who: want.who, leaseMilliseconds: want.leaseMilliseconds, session: want.session,
                stepSupport: want.stepSupport)
        case .extend where isAtMostOnce:
            return .workflow(
                .atMostOnce(claim, leaseMilliseconds: want.leaseMilliseconds, progress: json, checkpoint: checkpoint))
        case .extend: return .extend(claim, leaseMilliseconds: want.leaseMilliseconds, progress: json, checkpoint: checkpoint)
        case .consume:
            var followUps = newJobs
            // Only with its fence is a consume recognised when it is repeated.
            if let fence {
                for index in followUps.indices { followUps[index].deriveID(from: job, fence: fence, index: index) }
            }
            return .consume(claim, result: json, followUps: followUps)
        case .abandon:
            guard isUnstarted else { return .abandon(claim, delayMilliseconds: delayMilliseconds, failure: text) }
            guard text == nil else { throw .invalid("unstarted and failure are mutually exclusive", key: "unstarted") }
            return .abandonUnstarted(claim, delayMilliseconds: delayMilliseconds)
        case .trash: return .trash(claim, reason: text)
        case .record: return .workflow(recording.command(for: claim))
        case .continue:
            return .workflow(
                .continueWith(claim, details: json ?? [], unread: recording.unread, recordsErrors: recording.recordsErrors))
        case .signal:
            let target = key.map { SignalTarget.key($0) } ?? .job(job)
            return .workflow(.signal(board: want.board, to: target, name: want.name ?? "", value: json ?? []))
        }
    }
}
