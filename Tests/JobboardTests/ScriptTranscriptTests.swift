import BoardRules
import Testing

@testable import Jobboard

/// Scripts build their replay again for each command. They must still get the outcomes and holds that a handler gets.
@Suite struct ScriptTranscriptTests {
    private static let sequential: Set = [
        "step", "returned", "version", "sleep", "wait_for", "call", "call_all", "first", "return", "busy", "idle",
    ]

    @Test func `a script agrees with each case that has no branches`() throws {
        var count = 0
        for transcript in try ReplayTranscript.forSwift() {
            var script = Script(job: TranscriptJob(transcript))
            let events = script.job.events
            guard events.allSatisfy({ Self.sequential.contains($0.words[0]) && $0["inside"] == nil }) else { continue }
            count += 1
            // Only in the background may a script's waits of one name be confused.
            script.notes.isInBackground = true
            for (offset, event) in events.enumerated() {
                guard let answer = script.answer(to: event) else { continue }
                // A handler's hold may come only when no other branch can go on.
                let later = events[(offset + 1)...].prefix { ["busy", "idle"].contains($0.words[0]) }
                let expected = event.answers + later.flatMap(\.answers)
                let isEnd = ["hold", "refuse", "wait"].contains(answer)
                let word = expected.contains("hold") ? "hold" : expected.contains { $0.hasPrefix("refuse") } ? "refuse" : "wait"
                // The cluster answers a script's wait from the inbox once it is recorded.
                if answer == "wait", !script.job.values.inbox.isEmpty, word == "wait" { break }
                #expect(isEnd ? answer == word : expected.contains(answer), "\(transcript.title): \(event.text) gives \(answer)")
                if isEnd { break }
            }
        }
        #expect(count > 100)
    }
}

private struct Script {
    var job: TranscriptJob
    var notes = ScriptReplay.Notes()

    /// Nil for an event that is no command.
    mutating func answer(to event: ReplayTranscript.Line) -> String? {
        var shown = Job(
            id: .random(), board: "default", name: "flow", details: [], priority: .normal, createdOn: TranscriptJob.now,
            position: 1, lastModified: TranscriptJob.now)
        shown.changeWorkflow { [values = job.values] in $0 = values }
        shown.changeRare { [json = job.checkpoint.json] in
            $0.extras = JobExtras.changing($0.extras) { $0.checkpoint = json.isEmpty ? nil : json }
        }
        var replay = ScriptReplay(shown, notes: notes)
        let name = event.words.dropFirst().first ?? ""
        do throws(ScriptReplay.Refusal) {
            switch event.words[0] {
            case "step": return try step(name, &replay)
            case "returned":
                _ = job.record([NewStep(name, .value(event.value))])
                pass([name])
                return nil
            case "version":
                let step = JobStep.versionPrefix + name
                let value = try replay.version(step).value
                _ = job.record([NewStep(version: step, answer: value)])
                pass([step])
                return "replay \(step) value=\(value.text)"
            case "sleep", "wait_for": return try wait(.wait(event.wait), &replay)
            case "call": return try wait(.calls(event.calls, list: nil, board: "default"), &replay)
            case "call_all":
                defer { if event.calls.isEmpty { notes.emptyLists.append(name) } }
                return try wait(.calls(event.calls, list: name, board: "default"), &replay)
            case "first": return try wait(.race(name, event.members, board: "default"), &replay)
            case "return": return replay.obstacleToEnd() == nil ? "consume" : "hold"
            default: return nil
            }
        } catch {
            if case .hold = error { return "hold" } else { return "refuse" }
        }
    }

    private mutating func step(_ name: String, _ replay: inout ScriptReplay) throws(ScriptReplay.Refusal) -> String {
        if let step = try replay.step(name) {
            pass([name])
            return "replay \(name) " + (step.state == .failed ? "error=kept" : "value=\(step.value.text)")
        }
        guard replay.obstacle(before: [name]) == nil else { return "hold" }
        _ = job.record(replay.marks(for: name))
        notes.performed.insert(Array(name.utf8))
        return "run \(name)"
    }

    private mutating func wait(_ request: ScriptReplay.Request, _ replay: inout ScriptReplay) throws(ScriptReplay.Refusal)
        -> String
    {
        switch try replay.answer(to: request) {
        case .wait(let wait): return replay.obstacle(before: wait.new.map(\.name)) == nil ? "wait" : "hold"
        case .settled(let outcome):
            pass(outcome.names)
            guard case .race = request else { return TranscriptJob.answer(replaying: outcome.steps, index: nil) }
            return TranscriptJob.answer(replaying: outcome.steps, index: outcome.index)
        }
    }

    private mutating func pass(_ names: [String]) {
        notes.passed += names.map { Array($0.utf8) }
        notes.preceding = Set(notes.passed)
    }
}
