import BoardRules
import Testing

@testable import Jobboard

/// The replay core against the cases that all libraries share, and those in the folder `swift`.
@Suite struct ReplayTranscriptTests {
    @Test func `the core answers as the transcripts say`() throws {
        let transcripts = try ReplayTranscript.forSwift()
        #expect(transcripts.count > 60)
        for transcript in transcripts {
            var run = TranscriptRun(TranscriptJob(transcript))
            for event in run.job.events {
                let answers = try run.answers(to: event)
                #expect(answers == event.answers, "\(transcript.title): \(event.text)")
                if answers != event.answers { break }
            }
        }
    }

    @Test func `a case that replaces a shared one differs from it`() throws {
        let shared = try ReplayTranscript.all()
        for own in try ReplayTranscript.all(in: "swift") { #expect(!shared.contains(own), "\(own.title)") }
    }
}

/// Passes events to a `Replay` as `StepStore` does, and spells its answers.
private struct TranscriptRun {
    /// A request for something new, which waits for other branches to ask for the job's later steps.
    private enum Blocked {
        case step(String, Replay.Origin)
        case wait(Replay.WaitRequest, SuspensionPlan.Wait)

        var new: (names: [String], origin: Replay.Origin) {
            switch self {
            case .step(let name, let origin): ([name], origin)
            case .wait(let request, let wait): (wait.new.map(\.name), request.origin)
            }
        }
    }

    private(set) var job: TranscriptJob
    private var replay: Replay
    private var branch = 0
    private var branchNames = ["main"]
    private var blocked: [Blocked] = []
    private var halted: [Int: (request: Replay.WaitRequest, wait: SuspensionPlan.Wait)] = [:]
    private var inner: Set<String> = []
    private var said: [String] = []

    init(_ job: TranscriptJob) {
        self.job = job
        replay = Replay(job.values, checkpoint: job.checkpoint)
    }

    mutating func answers(to event: ReplayTranscript.Line) throws -> [String] {
        said = []
        do { try handle(event) } catch let refusal as Replay.Refusal { said.append(refusal.answer) }
        return (said + replay.takeWarnings().map { "warn \($0.subject.word)" }).sorted()
    }

    private mutating func handle(_ event: ReplayTranscript.Line) throws {
        let name = event.words.dropFirst().first ?? ""
        let origin = Replay.Origin(task: branch, isInsideStep: event["inside"] != nil)
        switch event.words[0] {
        case "step": try step(name, from: origin)
        case "returned", "raised": end(name, result: event.words[0] == "returned" ? event.value : nil)
        case "version": try version(replay.step(ofVersion: name), from: origin)
        case "sleep", "wait_for": try settle { try $0.request(event.wait, from: origin, hasWaited: $1) }
        case "call": try settle(replay.request(calls: event.calls, list: nil, on: "default", from: origin))
        case "call_all": try settle(replay.request(calls: event.calls, list: name, on: "default", from: origin))
        case "first": try settle { try $0.request(race: name, of: event.members, on: "default", from: origin, hasWaited: $1) }
        case "continue":
            try replay.requestContinuation(from: origin)
            enter()
            unwind(replay.gate.halt(.continuing(details: [])))
        case "return":
            replay.checkCompletion()
            said.append(replay.ending == nil ? "consume" : "hold")
        case "branch":
            if !branchNames.contains(name) { branchNames.append(name) }
            branch = branchNames.firstIndex(of: name)!
        case "busy":
            try unblock(isIdle: false)
            try poll(at: event)
        case "settled":
            job.settle(name, as: event.words[2], value: event.value)
            try poll(at: event)
        case "cancel" where !name.isEmpty:
            replay.giveUp(step: name)
            replay.endWork()
            replay.gate.leave()
        case "cancel":
            let ticket = try #require(halted.first { $0.value.request.origin.task == branch }?.key)
            let (request, wait) = try resume(ticket, as: .cancelled)
            replay.cancelled(request, haltedFor: wait)
        case "idle":
            try unblock(isIdle: true)
            unwind(halted.keys.min() ?? 0)
        default: Issue.record("unknown event: \(event.text)")
        }
    }

    private mutating func enter() { if !replay.gate.enter() { said.append("unwinding") } }

    private mutating func step(_ name: String, from origin: Replay.Origin) throws {
        switch try replay.step(name, from: origin) {
        case .replay(let json): said.append("replay \(name) value=\(json.text)")
        case .failed: said.append("replay \(name) error=kept")
        case .run where origin.isInsideStep:
            inner.insert(name)
            run(name, after: replay.marks(ofInner: name))
        case .run where replay.obstacle(before: [name], from: origin) != nil:
            blocked.append(.step(name, origin))
            said.append("wait \(name)")
        case .run: run(name)
        }
    }

    private mutating func run(_ name: String) { run(name, after: replay.isNew(name) ? replay.marks() : []) }

    private mutating func run(_ name: String, after marks: [NewStep]) {
        said += job.record(marks)
        replay.recorded(marks: marks)
        enter()
        replay.beginWork()
        said.append("run \(name)")
    }

    private mutating func unblock(isIdle: Bool) throws {
        let requests = blocked
        blocked = []
        for request in requests {
            let (names, origin) = request.new
            if isIdle, let reason = replay.obstacle(before: names, from: origin) { throw replay.mismatch(reason) }
            switch request {
            case _ where replay.obstacle(before: names, from: origin) != nil: blocked.append(request)
            case .step(let name, _): run(name)
            case .wait(let request, let wait): _ = try halt(request, for: wait)
            }
        }
    }

    private mutating func end(_ name: String, result: [UInt8]?) {
        if result == nil, inner.contains(name) { said += job.record(replay.marks(ofInner: name, hasFailed: true)) }
        said += job.record([NewStep(name, result.map { .value($0) } ?? .error([]))])
        replay.endWork()
        if result == nil { replay.failed(step: name) }
        replay.gate.leave()
    }

    private mutating func version(_ step: String, from origin: Replay.Origin) throws {
        if case .replay(let json) = try replay.version(step) {
            return said.append("replay \(step) value=\(json.text)")
        }
        var replayed: Int?
        while true {
            guard let chosen = replay.choosePath(step, from: origin, replayed: &replayed) else { continue }
            said += job.record([chosen]) + ["replay \(step) value=\(chosen.value.text)"]
            return replay.stored(version: step)
        }
    }

    /// No other branch asks while an unsure request waits.
    private mutating func settle(matching match: (inout Replay, _ hasWaited: Bool) throws -> Replay.WaitRequest?) throws {
        var request = try match(&replay, false)
        if request == nil { request = try match(&replay, true) }
        try settle(try #require(request))
    }

    private mutating func settle(_ request: Replay.WaitRequest) throws {
        let wait = try replay.begin(request)
        if replay.obstacle(before: wait.new.map(\.name), from: request.origin) != nil {
            blocked.append(.wait(request, wait))
        } else if try !halt(request, for: wait) {
            return
        }
        said.append("wait " + request.steps.map(\.name).joined(separator: " "))
    }

    /// Returns false if the request has got its outcome instead.
    private mutating func halt(_ request: Replay.WaitRequest, for wait: SuspensionPlan.Wait) throws -> Bool {
        if !replay.isSettled(wait), try replay.admit(wait) { recordAndRead([wait]) }
        if replay.isSettled(wait) {
            sayOutcome(of: request)
            return false
        }
        enter()
        halted[replay.gate.halt(.wait(wait))] = (request, wait)
        return true
    }

    private mutating func sayOutcome(of request: Replay.WaitRequest) {
        let outcome = replay.outcome(of: request)
        said.append(TranscriptJob.answer(replaying: outcome.steps, index: request.isRace ? outcome.index : nil))
    }

    private mutating func recordAndRead(_ waits: [SuspensionPlan.Wait]) {
        for request in replay.plan(for: waits).requests where !request.steps.isEmpty {
            said += job.record(request.steps)
            replay.recorded(request, at: TranscriptJob.now)
        }
        replay.learn(job.steps(settledAfter: replay.news.lastOrder))
    }

    private mutating func poll(at event: ReplayTranscript.Line) throws {
        let time = event["elapsed"].map { (Duration.seconds(Int($0)!), Duration.seconds(Int(event["limit"]!)!)) }
        recordAndRead(replay.watchedWaits)
        for ticket in replay.releaseSettledWaits(time: time) {
            let request = try resume(ticket, as: .released).request
            sayOutcome(of: request)
        }
    }

    private mutating func resume(
        _ ticket: Int, as expected: SuspensionGate.Exit
    ) throws -> (request: Replay.WaitRequest, wait: SuspensionPlan.Wait) {
        let exit = replay.gate.exit(ticket, quietSince: replay.gate.activity, isCancelled: expected == .cancelled)
        #expect(exit == expected)
        replay.gate.leave()
        return halted.removeValue(forKey: ticket)!
    }

    private mutating func unwind(_ ticket: Int) {
        _ = replay.gate.exit(ticket, quietSince: replay.gate.activity, isCancelled: false)
        switch replay.interruption {
        case .suspend(let plan):
            for request in plan.requests { said += job.record(request.steps) }
            let mode = plan.wait.names.count == 1 ? [] : [plan.wait.needsAll ? "all" : "any"]
            said.append((["suspend"] + mode + plan.wait.names).joined(separator: " "))
        case .continueWith(_, let unread): said.append((["continue"] + unread).joined(separator: " "))
        case .ending: said.append("hold")
        case nil: break
        }
    }
}

extension [UInt8] {
    var text: String { String(decoding: self, as: UTF8.self) }
}

extension Replay.Refusal {
    fileprivate var answer: String {
        switch self {
        case .ended: "hold"
        case .usedTwice: "refuse used_twice"
        case .invalid, .invalidName: "refuse invalid"
        case .unstored: "refuse unstored"
        case .full: "refuse full"
        }
    }
}

extension Replay.Warning.Subject {
    fileprivate var word: String {
        switch self {
        case .otherChild: "other_child"
        case .cancelledWait: "cancelled"
        case .unreadSignal: "unread"
        }
    }
}
