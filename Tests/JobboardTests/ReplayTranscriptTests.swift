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
    private struct StepError: Error {}

    private(set) var job: TranscriptJob
    private var replay: Replay
    private var branch: Branches.ID = 0
    private var branchNames = ["main"]
    private var working: [String: (branch: Branches.ID, keepsError: Bool)] = [:]
    private var halted: [Int: (request: Replay.WaitRequest, wait: SuspensionPlan.Wait)] = [:]
    private var said: [String] = []

    init(_ job: TranscriptJob) {
        self.job = job
        replay = Replay(job.values, hasRaces: job.hasFormatFive, isStrict: job.isStrict)
    }

    mutating func answers(to event: ReplayTranscript.Line) throws -> [String] {
        said = []
        do { try handle(event) } catch let refusal as Replay.Refusal {
            said.append(job.isStrict && refusal.word == "changed" ? "hold" : "refuse \(refusal.word)")
        }
        return (said + replay.takeWarnings().map { "warn \($0.subject.word)" }).sorted()
    }

    private mutating func handle(_ event: ReplayTranscript.Line) throws {
        let name = event.words.dropFirst().first ?? ""
        let origin = Replay.Origin(branch: branch, isInsideStep: event["inside"] != nil)
        switch event.words[0] {
        case "step": try step(name, keepsError: event.words.contains("keep"))
        case "returned", "raised": end(name, result: event.words[0] == "returned" ? event.value : nil)
        case "version": try version(Replay.step(ofVersion: name))
        case "sleep", "wait_for": try settle(replay.request(event.wait, from: origin))
        case "call": try settle(replay.request(calls: event.calls, list: nil, on: "default", from: origin))
        case "call_all": try settle(replay.request(calls: event.calls, list: name, on: "default", from: origin))
        case "first": try settle(replay.request(race: name, of: event.members, on: "default", from: origin))
        case "continue":
            try replay.requestContinuation(from: origin)
            enter()
            unwind(replay.gate.halt(.continuing(details: [])))
        case "branch":
            if !branchNames.contains(name) { branchNames.append(name) }
            branch = branchNames.firstIndex(of: name)!
        case "busy": try poll(at: event)
        case "settled":
            job.settle(name, as: event.words[2], value: event.value)
            try poll(at: event)
        case "cancel":
            let ticket = try #require(halted.first { $0.value.request.branch == branch }?.key)
            let (request, wait) = try resume(ticket, as: .cancelled)
            replay.cancelled(request, haltedFor: wait)
        case "idle": unwind(halted.keys.min() ?? 0)
        default: Issue.record("unknown event: \(event.text)")
        }
    }

    private mutating func enter() { if !replay.gate.enter() { said.append("unwinding") } }

    private mutating func step(_ name: String, keepsError: Bool) throws {
        switch try replay.step(name, in: branch, checkpoint: job.checkpoint) {
        case .replay(let json): said.append("replay \(name) value=\(json.text)")
        case .failed: said.append("replay \(name) error=kept")
        case .run:
            enter()
            replay.beginWork(in: branch)
            working[name] = (branch, keepsError)
            said.append("run \(name)")
        }
    }

    private mutating func end(_ name: String, result: [UInt8]?) {
        let work = working.removeValue(forKey: name)!
        let isKept = result == nil && replay.raised(in: name, keepsError: work.keepsError, isAboutRun: false, hasMark: false)
        if let result { said += job.record([NewStep(name, .value(result))]) }
        if isKept { said += job.record([NewStep(name, .error([]))]) }
        replay.endWork(in: work.branch)
        replay.ended(step: name, in: work.branch, error: result == nil ? StepError() : nil, isKept: isKept)
        replay.gate.leave()
    }

    private mutating func version(_ step: String) throws {
        if case .replay(let json) = try replay.version(step, in: branch, checkpoint: job.checkpoint, mayRecord: true) {
            return said.append("replay \(step) value=\(json.text)")
        }
        var replayed: Int?
        while true {
            guard let chosen = replay.choosePath(step, in: branch, checkpoint: job.checkpoint, replayed: &replayed) else {
                continue
            }
            said += job.record([chosen]) + ["replay \(step) value=\(chosen.value.text)"]
            return replay.stored(version: step)
        }
    }

    private mutating func settle(_ request: Replay.WaitRequest) throws {
        let wait = try replay.begin(request, checkpoint: job.checkpoint)
        if !replay.isSettled(wait), try replay.admit(wait) { recordAndRead([wait]) }
        if replay.isSettled(wait) { return try sayOutcome(of: request) }
        enter()
        halted[replay.gate.halt(.wait(wait))] = (request, wait)
        said.append("wait " + request.steps.map(\.name).joined(separator: " "))
    }

    private mutating func sayOutcome(of request: Replay.WaitRequest) throws {
        let outcome = try replay.outcome(of: request)
        let values = outcome.steps.map(\.value.text).filter { !$0.isEmpty }
        var words = ["replay"] + outcome.steps.map(\.name)
        if let failed = outcome.failed {
            words.append(failed.kind == .child ? "error=child_failed" : "error=timed_out")
        } else {
            if request.isRace { words.append("index=\(outcome.index)") }
            if !values.isEmpty { words.append("value=" + values.joined(separator: ",")) }
        }
        said.append(words.joined(separator: " "))
    }

    private mutating func recordAndRead(_ waits: [SuspensionPlan.Wait]) {
        for request in replay.plan(for: waits).requests where !request.steps.isEmpty {
            said += job.record(request.steps)
            replay.recorded(request, at: TranscriptJob.now)
        }
        replay.learn(job.steps(settledAfter: replay.news.lastOrder), from: nil)
    }

    private mutating func poll(at event: ReplayTranscript.Line) throws {
        let time = event["elapsed"].map { (Duration.seconds(Int($0)!), Duration.seconds(Int(event["limit"]!)!)) }
        recordAndRead(replay.watchedWaits)
        for ticket in replay.releaseSettledWaits(time: time) {
            let request = try resume(ticket, as: .released).request
            replay.branches.note(waking: request.branch)
            try sayOutcome(of: request)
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
    fileprivate var text: String { String(decoding: self, as: UTF8.self) }
}

extension Replay.Refusal {
    fileprivate var word: String {
        switch self {
        case .usedTwice: "used_twice"
        case .changed: "changed"
        case .invalid: "invalid"
        case .unstored: "unstored"
        case .full: "full"
        case .unsupported: "unsupported"
        }
    }
}

extension Replay.Warning.Subject {
    fileprivate var word: String {
        switch self {
        case .renamed: "renamed"
        case .ambiguous: "ambiguous"
        case .otherChild: "other_child"
        case .olderCode: "older_code"
        case .cancelledWait: "cancelled"
        case .unreadSignal: "unread"
        }
    }
}
