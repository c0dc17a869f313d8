import BoardRules

@testable import Jobboard

/// The job of a replay transcript, as the cluster has it.
struct TranscriptJob: Sendable {
    private(set) var values = JobWorkflow.Values()
    private var inCheckpoint: [String] = []
    var checkpoint: StepEnvelope { StepEnvelope(Array(#"{"$steps":{\#(inCheckpoint.joined(separator: ","))}}"#.utf8)) }
    /// The lines that don't describe the claim.
    private(set) var events: [ReplayTranscript.Line] = []
    /// Later than all steps of the claim.
    static let now = JobTimestamp(milliseconds: 100_000)

    init(_ transcript: ReplayTranscript) {
        values.errorRecording = .begun
        for line in transcript.lines {
            switch line.words[0] {
            case "unrecorded": values.errorRecording = .off
            case "has" where line.words[3] == "checkpoint": inCheckpoint.append("\"\(line.words[1])\":\(line["value"]!)")
            case "has": values.steps.append(step(line))
            case "inbox": values.inbox.append(JobSignal(line.words[1], value: line.value, sentOn: Self.now))
            default: events.append(line)
            }
        }
        let ends = values.steps.indices.compactMap { offset in values.steps[offset].endedOn.map { ($0, offset) } }
        for (_, offset) in ends.sorted(by: <) { values.steps[offset].order = values.steps.lastOrder + 1 }
    }

    private func step(_ line: ReplayTranscript.Line) -> JobStep {
        let name = line.words[1]
        let began = line["began"].map { Double($0)! } ?? Double(values.steps.count + 1)
        let kind = JobStep.Kind.allCases.first { $0.name == line.words[2] }!
        var step = JobStep(name, kind, startedOn: JobTimestamp(milliseconds: Int64(began * 1000)))
        step.state = JobStep.State.allCases.first { $0.name == line.words[3] }!
        step.value = line.value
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
            values.steps.append(step)
        }
        if let oldest = values.inbox.firstIndex(where: { signal in steps.contains { $0.signal == signal.name } }) {
            let signal = values.inbox.remove(at: oldest)
            settle(steps.first { $0.signal == signal.name }!.name, as: "done", value: signal.value)
        }
        return steps.map { (new: NewStep) -> String in
            switch new.action {
            case .value(let json): "record \(new.name) value value=\(String(decoding: json, as: UTF8.self))"
            case .error: "record \(new.name) error"
            default: "record \(new.name) \(new.stepKind.name)"
            }
        }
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
            let parts = member.split(separator: ":").map(String.init)
            if parts[0] == "child" { return NewStep("", callingTask: parts[1]) }
            return NewStep("", parts[0] == "sleep" ? .sleep(.after(milliseconds: UInt64(parts[1])!)) : .signal(parts[1]))
        }
    }
}

extension NewStep {
    fileprivate init(_ name: String, callingTask details: String) {
        self.init(name, calling: NewJob("child", detailsJSON: Array("\"\(details)\"".utf8)), isDetached: false)
    }
}
