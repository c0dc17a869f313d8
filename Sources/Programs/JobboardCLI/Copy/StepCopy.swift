import BoardRules
import WireFormat

/// What a job has that a post can't give to its copy: its steps and signals, and what goes with them.
struct StepCopy: Sendable {
    var steps: [JobStep]
    var signals: [JobSignal]
    /// It may hold further steps, by a worker of 0.3.0.
    var checkpoint: [UInt8]?
    var suspension: JobSuspension?
    /// The copy must be claimed to get its steps, so it gets its delay afterwards.
    var notBefore: JobTimestamp?

    /// What to suspend the copy for. If that is not known, it stays ready, and its next run suspends it.
    var wait: StepWait? {
        guard let suspension else { return nil }
        let pending = steps.filter { $0.state == .pending }.map(\.name)
        let names = suspension.count == 1 ? [suspension.step.name] : pending
        return names.count == suspension.count ? StepWait(names, needsAll: suspension.needsAll) : nil
    }

    /// Takes from a job what would keep it from being claimed at once.
    mutating func prepare(_ job: inout NewJob) {
        guard !steps.isEmpty else { return }
        notBefore = job.notBefore
        (job.notBefore, job.delay) = (nil, nil)
    }

    /// Why a copy can't get these steps; nil if it can.
    func obstacle(for job: NewJob) -> String? {
        if !steps.isEmpty, !job.after.isEmpty || job.afterGroup != nil { return "has steps and waits for other jobs" }
        if steps.contains(where: { $0.state == .withdrawn && $0.child != nil }) { return "has a race that a child has lost" }
        return steps.contains { $0.state == .reopened } ? "was restored and has not called its failed children again" : nil
    }

    /// The steps in groups that are recorded together, in an order that lets them be settled as the original's were.
    var groups: [(steps: [JobStep], order: UInt32)] {
        var groups: [[JobStep]] = []
        for step in steps {
            if let last = groups.last?.last, last.race == step.race, step.race != 0 || last.kind == .child && step.kind == .child
            {
                groups[groups.count - 1].append(step)
            } else {
                groups.append([step])
            }
        }
        // A group without an order comes after all before it, or a pending wait could take an earlier one's signal.
        var highest: UInt32 = 0
        let numbered: [(steps: [JobStep], order: UInt32)] = groups.map { steps in
            let order = steps.map(\.order).filter { $0 > 0 }.min() ?? highest
            highest = max(highest, order)
            return (steps, order)
        }
        return numbered.sorted { $0.order < $1.order }
    }
}

extension StepCopy {
    /// Nil if the job has neither steps nor signals. A copy can't mark a step as late, so it gets such steps only if its
    /// compensation still has to see them.
    init?(_ job: Job, awaitsCompensation: Bool) {
        guard !job.steps.isEmpty || !job.signals.isEmpty else { return nil }
        let steps: [JobStep] = job.steps.filter { !$0.isLate || awaitsCompensation }
        self.init(steps: steps, signals: job.signals, checkpoint: job.checkpoint, suspension: job.suspension)
    }

    /// Reads a printed job; nil if it shows neither steps nor signals.
    init?(_ job: JSONValue, of text: [UInt8]) throws(JobboardError) {
        let job = Fields(value: job, text: text)
        self.init(steps: [], signals: [], checkpoint: job["checkpoint"]?.json)
        for step in try job.list("steps") where step["late"] == nil { steps.append(try step.step()) }
        for signal in try job.list("signals") {
            signals.append(JobSignal(try signal.string("name"), value: signal["value"]?.json ?? [], sentOn: Fields.anyTime))
        }
        guard !steps.isEmpty || !signals.isEmpty else { return nil }
        guard let wait = job["suspended"], let step = wait["step"] else { return }
        suspension = JobSuspension(
            since: Fields.anyTime, step: try step.step(), count: Int(clamping: wait["count"]?.value.unsigned ?? 1),
            needsAll: wait["all"]?.json != Array("false".utf8))
    }

    /// A value in the JSON of a job.
    private struct Fields {
        /// Copies get their own times.
        static let anyTime = JobTimestamp(milliseconds: 0)

        let value: JSONValue
        let text: [UInt8]

        var json: [UInt8] { Array(text[value.range]) }

        subscript(key: String) -> Fields? {
            value.members?.first { $0.name == key && !$0.value.isNull }.map { Fields(value: $0.value, text: text) }
        }

        func list(_ key: String) throws(JobboardError) -> [Fields] {
            guard let member = self[key] else { return [] }
            guard let items = member.value.items else { throw JobboardError(.invalidArgument, "\"\(key)\" must be an array") }
            return items.map { Fields(value: $0, text: text) }
        }

        func string(_ key: String) throws(JobboardError) -> String {
            guard let text = self[key]?.value.string else { throw Self.invalid(key) }
            return text
        }

        func step() throws(JobboardError) -> JobStep {
            let (kindName, stateName) = (try string("kind"), try string("state"))
            guard let kind = JobStep.Kind.allCases.first(where: { $0.name == kindName }) else { throw Self.invalid("kind") }
            guard let state = JobStep.State.allCases.first(where: { $0.name == stateName }) else { throw Self.invalid("state") }
            var step = JobStep(try string("name"), kind, startedOn: Self.anyTime)
            (step.state, step.value) = (state, self["value"]?.json ?? [])
            step.order = UInt32(clamping: self["order"]?.value.unsigned ?? 0)
            step.race = UInt16(clamping: self["race"]?.value.unsigned ?? 0)
            step.digest = self["digest"]?.value.string.flatMap { UInt64($0, radix: 16) } ?? 0
            step.isUnhandled = self["unhandled"]?.json == Array("true".utf8)
            if kind == .signal { step.subject = .signal(try string("signal")) }
            guard self["until"] != nil || kind == .sleep else { return step }
            guard let until = RFC3339.parse(try string("until")) else { throw Self.invalid("until") }
            step.until = until
            return step
        }

        private static func invalid(_ key: String) -> JobboardError {
            JobboardError(.invalidArgument, "a step or signal has no valid \"\(key)\"")
        }
    }
}

extension NewJob {
    /// Keeps the `on_trash` of a copy from firing when the copy is trashed. `posted`: what the original's has posted.
    mutating func disarmHook(posted: JobID?) {
        guard onTrash != nil else { return }
        changeWorkflow { [id] in $0.hookJob = posted ?? id }
    }
}
