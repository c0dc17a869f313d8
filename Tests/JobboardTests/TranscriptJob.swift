import BoardRules
import WireFormat

@testable import Jobboard

/// The job of a replay transcript, as the cluster has it.
struct TranscriptJob: Sendable {
    private(set) var values = JobWorkflow.Values()
    private var inCheckpoint: [String] = []
    var checkpoint: StepEnvelope { StepEnvelope(Array(#"{"$steps":{\#(inCheckpoint.joined(separator: ","))}}"#.utf8)) }
    /// The lines that don't describe the claim.
    private(set) var events: [ReplayTranscript.Line] = []
    private var showsMarks = false
    /// Later than all steps of the claim.
    static let now = JobTimestamp(milliseconds: 100_000)

    init(_ transcript: ReplayTranscript) {
        values.errorRecording = .begun
        for line in transcript.lines where line["checked"] != nil { addFingerprint(of: line["job"]!) }
        let marks = values.steps.count
        for line in transcript.lines {
            switch line.words[0] {
            case "show": showsMarks = true
            case "unrecorded": values.errorRecording = .off
            case "has" where line.words[3] == "checkpoint": inCheckpoint.append("\"\(line.words[1])\":\(line["value"]!)")
            case "has": values.steps.append(step(line, number: values.steps.count - marks + 1))
            case "inbox": values.inbox.append(JobSignal(line.words[1], value: line.value, sentOn: Self.now))
            default: events.append(line)
            }
        }
        let ends = values.steps.indices.compactMap { offset in values.steps[offset].endedOn.map { ($0, offset) } }
        for (_, offset) in ends.sorted(by: <) { values.steps[offset].order = values.steps.lastOrder + 1 }
    }

    private mutating func addFingerprint(of job: String) {
        let call = NewStep("", callingTask: job)
        let digest = call.digest.hexDigits
        var mark = JobStep(Replay.Mark.calls.name(for: digest), .value, startedOn: JobTimestamp(milliseconds: 0))
        let json = #"{"\#(digest)":"\#(ChildFingerprint.text(of: call.child!, among: 1))"}"#
        mark.settle(as: .done, value: Array(json.utf8), at: mark.startedOn)
        values.steps.append(mark)
    }

    private func step(_ line: ReplayTranscript.Line, number: Int) -> JobStep {
        let name = line.words[1]
        let began = line["began"].map { Double($0)! } ?? Double(number)
        let kind = JobStep.Kind.allCases.first { $0.name == line.words[2] }!
        var step = JobStep(name, kind, startedOn: JobTimestamp(milliseconds: Int64(began * 1000)))
        step.state = JobStep.State.allCases.first { $0.name == line.words[3] }!
        step.value = line.value
        if step.isVersion { step.runMilliseconds = line["old"] == nil ? 2 : 1 }
        step.until = line["ms"].map { step.startedOn.adding(milliseconds: Int64($0)!) }
        step.race = line["race"].map { UInt16($0)! } ?? 0
        if step.state != .pending, step.state != .reopened {
            step.endedOn = JobTimestamp(milliseconds: Int64((line["ended"].map { Double($0)! } ?? began + 0.5) * 1000))
        }
        if kind == .signal { step.subject = .signal(line["signal"] ?? String(name.prefix { $0 != "#" })) }
        if kind == .child { step.subject = .child(JobLink(board: "default", id: .random(), position: 1)) }
        if let name = line["of"] { step.subject = .attempt(name) }
        if let job = line["job"] { step.digest = NewStep(name, callingTask: job).digest }
        if let failed = line["after"] { step.digest = JobStep.digest(ofName: failed) }
        return step
    }

    /// Accepts new steps, and gives the signals of the inbox to them. Returns the `record` lines.
    mutating func record(_ steps: [NewStep]) -> [String] {
        for new in steps where values.steps.offset(of: new.name) == nil {
            var step = JobStep(new.name, new.stepKind, startedOn: Self.now)
            step.subject = new.signal.map { .signal($0) }
            step.digest = new.digest
            step.runMilliseconds = new.runMilliseconds
            if case .value(let json) = new.action { step.settle(as: .done, value: json, at: Self.now) }
            values.steps.append(step)
        }
        if let oldest = values.inbox.firstIndex(where: { signal in steps.contains { $0.signal == signal.name } }) {
            let signal = values.inbox.remove(at: oldest)
            settle(steps.first { $0.signal == signal.name }!.name, as: "done", value: signal.value)
        }
        return steps.compactMap { (new: NewStep) -> String? in
            switch new.action {
            case .value(let json) where Replay.Mark.calls.begins(new.name):
                let texts: [String] = (try? JSONReader.read(json))?.members?.compactMap(\.value.string) ?? []
                return showsMarks ? "mark $retry#parts:#calls value=" + texts.joined(separator: ",") : nil
            case .value where new.name.hasPrefix("$retry#parts:#"):
                return showsMarks ? "mark \(new.name)" : nil
            case .value(let json): return "record \(new.name) value value=\(String(decoding: json, as: UTF8.self))"
            case .error: return "record \(new.name) error"
            default: return "record \(new.name) \(new.stepKind.name)"
            }
        }
    }

    /// The line for a request that gets these steps.
    static func answer(replaying steps: [JobStep], index: Int?) -> String {
        let values = steps.map(\.value.text).filter { !$0.isEmpty }
        var words = ["replay"] + steps.map(\.name)
        if let failed = steps.first(where: { $0.state == .failed || $0.state == .timedOut }) {
            words.append(failed.kind == .child ? "error=child_failed" : "error=timed_out")
        } else {
            if let index { words.append("index=\(index)") }
            if !values.isEmpty { words.append("value=" + values.joined(separator: ",")) }
        }
        return words.joined(separator: " ")
    }

    mutating func settle(_ name: String, as state: String, value: [UInt8]) {
        let offset = values.steps.offset(of: name)!
        var step = values.steps[offset]
        step.settle(as: JobStep.State.allCases.first { $0.name == state }!, value: value, at: Self.now)
        step.order = values.steps.lastOrder + 1
        values.steps[offset] = step
    }

    func steps(settledAfter order: UInt32) -> [JobStep] { values.steps.filter { $0.order > order } }
}

extension ReplayTranscript.Line {
    var value: [UInt8] { Array((self["value"] ?? "").utf8) }

    /// What a `sleep` or `wait_for` asks for.
    var wait: NewStep {
        let deadline = self["ms"].map { StepDeadline.after(milliseconds: UInt64($0)!) }
        return NewStep(words[1], words[0] == "sleep" ? .sleep(deadline!) : .signal(self["signal"] ?? words[1], timeout: deadline))
    }

    /// What a `call` or `call_all` asks for.
    var calls: [NewStep] { words.dropFirst(2).map { NewStep(words[1], callingTask: $0) } }

    /// What a `first` asks for.
    var members: [NewStep] {
        words.dropFirst(2).map { (member: String) -> NewStep in
            let parts = member.split(separator: ":", maxSplits: 1).map(String.init)
            if parts[0] == "child" { return NewStep("", callingTask: parts[1]) }
            return NewStep("", parts[0] == "sleep" ? .sleep(.after(milliseconds: UInt64(parts[1])!)) : .signal(parts[1]))
        }
    }
}

extension NewStep {
    fileprivate init(_ name: String, callingTask word: String) {
        let task = word.prefix { $0 != "{" }
        let isObject = task.count < word.count
        let details: String = isObject ? String(word.dropFirst(task.count)) : "\"\(word)\""
        self.init(name, calling: NewJob(isObject ? String(task) : "child", detailsJSON: Array(details.utf8)), isDetached: false)
    }
}
