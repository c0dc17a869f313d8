import BoardRules
import Consensus

/// One claim of a simulated chat, as a library would run it. In each turn it emits a status, waits for a message, streams tokens
/// in a step, and answers. It ends when it is idle or after its last turn, and its result lists the messages that it has read.
struct ChatRun {
    static let signal = "say"
    /// The topics. A status is emitted outside steps.
    static let status = "status"
    static let tokens = "tokens"
    private static let turns: UInt64 = 2

    let claim: ClaimCredential
    private var random: SplitMix64
    /// The steps that came with the claim, without those that are to be repeated.
    private let steps: [JobStep]
    /// The commands that are not acknowledged yet. The last one ends the claim.
    private var script: [Command] = []
    private var emitted: UInt64 = 0
    private var lastBatch: [EmitRequest.Value] = []

    init(_ job: Job, seed: UInt64) {
        claim = ClaimCredential(board: job.board, job: job.id, who: job.owner ?? "", fence: job.fence)
        random = SplitMix64(seed: seed)
        steps = job.steps.filter { $0.state != .reopened }
        let seen = Self.markedStatuses(in: job.steps)
        for turn in 0..<Self.turns {
            if turn >= seen { emit(on: Self.status, turn: turn, step: nil) }
            guard take(turn, after: job.steps) else { return }
        }
        end(unread: nil)
    }

    /// How many statuses a replay skips.
    static func markedStatuses(in steps: some Sequence<JobStep>) -> UInt64 {
        Array(steps).last { $0.name.hasPrefix(JobStep.emittedPrefix) }.flatMap { ChatValue.numbers(in: $0.value).first } ?? 0
    }

    /// It is repeated until it is answered. Nil if the run is over.
    var next: Command? { script.first }

    mutating func took(_ outcome: Outcome, of command: Command) {
        guard command == next else { return }
        if case .refused = outcome { script = [] } else { script.removeFirst() }
    }

    /// False if the run ends in this turn.
    private mutating func take(_ turn: UInt64, after all: [JobStep]) -> Bool {
        let name = "say \(turn)"
        let thought = "think \(turn)"
        guard let wait = step(name), wait.state != .pending else {
            let wait = NewStep(name, .signal(Self.signal, timeout: .after(milliseconds: 100 + random.below(400))))
            let leaves = random.below(turn == 0 ? 8 : 3) == 0
            record(wait, suspends: !leaves)
            if leaves { end(unread: name) }
            return false
        }
        // As when a message comes just after the handler has stopped waiting.
        if wait.state == .timedOut || !all.contains(where: { $0.name == thought }) && random.below(10) == 0 {
            end(unread: name)
            return false
        }
        guard step(thought) != nil || think(thought, turn: turn) else { return false }
        guard let request = wait.request, step("$answer:" + name) == nil, random.below(6) > 0 else { return true }
        var answer = NewStep("$answer:" + name, .value(ChatValue.json([claim.fence ?? 0])))
        answer.answer = StepAnswer(to: request, refuses: random.below(4) == 0)
        record(answer)
        return true
    }

    private func step(_ name: String) -> JobStep? { steps.first { $0.name == name } }

    /// False if the run ends before the step does.
    private mutating func think(_ name: String, turn: UInt64) -> Bool {
        let error = Array(#"{"type":"Down","message":"no"}"#.utf8)
        while true {
            for _ in 0...random.below(2) { emit(on: Self.tokens, turn: turn, step: name) }
            switch random.below(12) {
            case 0:
                script.append(.abandon(claim, delayMilliseconds: 0, failure: random.below(2) == 0 ? "no" : nil))
                return false
            case 1, 2, 3:
                let suspends = random.below(2) == 0
                let action = NewStep.Action.attempt(of: name, error: error, delayMilliseconds: suspends ? random.below(900) : 0)
                record(NewStep("$attempt:\(claim.fence ?? 0):\(emitted)", action), suspends: suspends)
                if suspends { return false }
            case let dice:
                record(NewStep(name, dice == 4 ? .error(error) : .value([])))
                return true
            }
        }
    }

    /// Each value has the claim's fence, its own number, and the turn. Some batches repeat the one before, and some follow values
    /// that a full buffer has dropped.
    private mutating func emit(on topic: String, turn: UInt64, step: String?) {
        let dice = random.below(12)
        if dice == 0 { emitted += 1 }
        var values = (1...2).contains(dice) ? lastBatch : []
        let first = emitted - UInt64(values.count)
        let topics = Array(repeating: topic, count: step == nil ? 1 : 1 + Int(random.below(3)))
        lastBatch = (topics + (random.below(4) == 0 ? [OutputEntry.logTopic] : [])).map { topic in
            emitted += 1
            return EmitRequest.Value(topic, json: ChatValue.json([claim.fence ?? 0, emitted, turn]), step: step)
        }
        values += lastBatch
        let counts = step == nil ? ChatValue.json([turn + 1]) : nil
        let command = Command.workflow(.emit(EmitRequest(claim, first: first, values: values, counts: counts)))
        script += dice == 3 ? [command, command] : [command]
        // The worker fails before anything has made the status final.
        if step == nil, dice == 4 { script.append(.abandon(claim, delayMilliseconds: 0, failure: nil)) }
    }

    private mutating func record(_ step: NewStep, suspends: Bool = false) {
        var want = StepRequest(claim, steps: [step], wait: suspends ? StepWait([step.name]) : nil)
        want.recordsErrors = true
        script.append(.workflow(.record(want)))
    }

    private mutating func end(unread: String?) {
        let taken = steps.filter { $0.kind == .signal && $0.state == .done && $0.name != unread }
        let read = ChatValue.json(taken.flatMap { ChatValue.numbers(in: $0.value) })
        var want = StepRequest(claim, steps: [])
        want.recordsErrors = true
        want.unread = unread.map { [$0] } ?? []
        guard random.below(5) > 0 else {
            return script.append(.workflow(.continueWith(claim, details: read, unread: want.unread, recordsErrors: true)))
        }
        if unread != nil { script.append(.workflow(.record(want))) }
        script.append(.consume(claim, result: read, followUps: []))
    }
}
