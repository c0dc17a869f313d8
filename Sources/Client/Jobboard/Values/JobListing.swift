import BoardRules
import WireFormat

/// Reads printed jobs, as far as a replay needs them.
struct JobListing {
    private let value: JSONValue
    private let text: [UInt8]

    /// - Parameter text: a job on each line, an array of jobs, or an object that has such an array in `jobs`.
    static func jobs(in text: [UInt8]) throws(JobboardError) -> [Job] {
        let deepest = JSONReader.maximumDepth + 8
        let isWhole = (try? JSONReader.read(text, deepest: deepest)) != nil
        let parts: [[UInt8]] = isWhole ? [text] : text.split(separator: UInt8(ascii: "\n")).map { Array($0) }
        var jobs: [Job] = []
        for part in parts where part.contains(where: { $0 > 0x20 }) {
            guard let value = try? JSONReader.read(part, deepest: deepest) else { throw invalid("it is not JSON") }
            let whole = JobListing(value: value, text: part)
            for item in value.items ?? whole["jobs"]?.value.items ?? [value] {
                jobs.append(try JobListing(value: item, text: part).job())
            }
        }
        return jobs
    }

    private static func invalid(_ reason: String) -> JobboardError {
        JobboardError(.invalidArgument, "can't read the listing: \(reason); use 'jobboard list --with-steps -o jsonl'")
    }

    private subscript(key: String) -> JobListing? {
        value.members?.first { $0.name == key && !$0.value.isNull }.map { JobListing(value: $0.value, text: text) }
    }

    private func string(_ key: String) -> String? { self[key]?.value.string }
    private func json(_ key: String) -> [UInt8] { self[key].map { Array(text[$0.value.range]) } ?? [] }
    private func number(_ key: String) -> UInt64 { self[key]?.value.unsigned ?? 0 }
    private func time(_ key: String) -> JobTimestamp? { string(key).flatMap(RFC3339.parse) }
    private var id: JobID? { string("uuid").flatMap { JobID(spelled: $0) } }

    private func job() throws(JobboardError) -> Job {
        guard let id, let name = string("name"), let state = string("state").flatMap({ JobState(spelled: $0) }) else {
            throw Self.invalid("a job needs uuid, name and state")
        }
        guard self["omitted_steps"] == nil else { throw Self.invalid("it lacks the steps of job \(id)") }
        let created = time("created_on") ?? JobTimestamp(milliseconds: 0)
        var job = Job(
            id: id, board: string("board") ?? "default", name: name, details: json("details"), priority: .normal,
            createdOn: created, position: number("position"), state: state, lastModified: created)
        var steps: [JobStep] = []
        for item in self["steps"]?.value.items ?? [] { steps.append(try JobListing(value: item, text: text).step()) }
        let errorRecording: ErrorRecording = string("strict").map { $0 == "begun" ? .begun : .required } ?? .off
        job.changeWorkflow {
            $0.steps = StepList(steps)
            $0.errorRecording = errorRecording
        }
        let checkpoint = json("checkpoint")
        if !checkpoint.isEmpty { job.changeRare { $0.extras = JobExtras.changing($0.extras) { $0.checkpoint = checkpoint } } }
        return job
    }

    private func step() throws(JobboardError) -> JobStep {
        guard let name = string("name"), let start = time("started_on"),
            let kind = JobStep.Kind.allCases.first(where: { $0.name == string("kind") }),
            let state = JobStep.State.allCases.first(where: { $0.name == string("state") })
        else { throw Self.invalid("a step needs name, kind, state and started_on") }
        var step = JobStep(name, kind, startedOn: start)
        step.state = state
        step.value = json("value")
        step.endedOn = time("ended_on")
        step.until = time("until")
        step.order = UInt32(clamping: number("order"))
        step.race = UInt16(clamping: number("race"))
        step.digest = string("digest").flatMap { UInt64($0, radix: 16) } ?? 0
        step.isReferenced = self["referenced"] != nil
        if let signal = string("signal") { step.subject = .signal(signal) }
        step.origin.request = string("request")
        if let failed = string("attempt_of") { step.subject = .attempt(failed) }
        if let child = self["child"], let id = child.id {
            step.subject = .child(JobLink(board: child.string("board") ?? "default", id: id, position: 0))
        }
        return step
    }
}
