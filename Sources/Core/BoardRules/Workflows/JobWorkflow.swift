/// What steps, signals, children and `on_trash` add to a job. It needs format 4. See `Docs/Design/Workflows.md`.
package final class JobWorkflow: Sendable, Equatable {
    package struct Values: Sendable, Equatable {
        package var steps = StepList()
        /// The oldest first.
        package var inbox: [JobSignal] = []
        package var suspension: JobSuspension?
        package var caller: JobCaller?
        /// Posted when the job is trashed. Its id means nothing.
        package var hook: NewJob?
        package var hookJobs = HookJobs()
        /// The job has suspended, or has recorded a sleep, a wait or a call. It then counts as running between its claims.
        package var hasWaited = false
        /// Only in a list: the number of steps and signals that the job has, if its checkpoint doesn't show them all.
        package var omitted = 0
        // The rest needs format 5.
        /// Jobs of a higher rank are claimed first: 1 for one that has begun, and more for one that another waits for.
        package var rank: UInt8 = 0
        /// Only a worker that knows races, versions and continuing may get the job.
        package var needsRaces = false
        /// The job's failures and lost claims up to its last new step.
        package var countsAtLastStep = FailureCounts()
        package var cancelledRun: CancelledRun?
        /// In an `on_trash` job whose parent was restored: the steps that it is to undo.
        package var undone: [JobStep]?
        /// In a complete job: the signals that were left in its inbox.
        package var lostSignals: UInt32 = 0
        /// Needs format 6.
        package var errorRecording = ErrorRecording.off
        // The rest needs format 7.
        /// The failed attempts of its steps since it was last restored or has continued.
        package var stepFailures: UInt32 = 0
        /// The number of signals that the job was started for.
        package var startingSignals: UInt32 = 0
        /// The post of the last signal that a wait has taken, in case the run never reads that.
        package var lastPost: NewJob?

        package init() {}

        package var hookJob: JobID? {
            get { hookJobs.current }
            set { hookJobs.current = newValue }
        }

        /// What counts towards `BoardLimits.steps` and `BoardLimits.stepBytes`.
        package var entryCount: Int { steps.count + inbox.count }
        package var entryBytes: Int { steps.bytes + (lastPost?.templateBytes ?? 0) + inboxBytes }
        package var inboxBytes: Int { inbox.reduce(0) { $0 + $1.byteCount } }
        package var undoneBytes: Int { undone?.reduce(0) { $0 + $1.byteCount } ?? 0 }

        func waits(for name: String, among first: Int = .max) -> Bool {
            guard let suspension else { return false }
            return name == "*"
                || suspension.awaited.prefix(first).contains { offset in
                    let step = steps[offset]
                    return step.name.hasSameBytes(as: name) || (step.signal ?? step.attemptOf)?.hasSameBytes(as: name) == true
                }
        }

        /// Stores a step that was pending, and ends the suspension if that was all it waited for.
        package mutating func settle(_ step: JobStep, at offset: Int) {
            steps[offset] = step
            guard var rest = suspension, let place = rest.awaited.firstIndex(of: offset) else { return }
            rest.awaited.remove(at: place)
            suspension = rest.needsAll ? JobSuspension(for: rest.awaited, of: steps, needsAll: true, since: rest.since) : nil
        }
    }

    package let values: Values
    /// The accounted size in bytes, which is at least its size in an answer.
    package let cost: Int

    /// Nil if all values are the defaults.
    package init?(_ values: Values) {
        guard values != Values() else { return nil }
        self.values = values
        cost =
            StateCost.workflow + values.entryBytes + (values.suspension?.cost ?? 0)
            + (values.caller.map { StateCost.parent + $0.link.board.utf8.count } ?? 0)
            + (values.hook.map { StateCost.job + $0.textBytes } ?? 0) + values.undoneBytes
            + (values.cancelledRun.map { StateCost.parent + $0.owner.utf8.count } ?? 0)
            + (values.errorRecording.hold.map { StateCost.parent + $0.reason.utf8.count } ?? 0)
            + values.hookJobs.earlier.count * StateCost.parent
    }

    package static func changing(_ workflow: JobWorkflow?, _ change: (inout Values) -> Void) -> JobWorkflow? {
        var values = workflow?.values ?? Values()
        change(&values)
        return JobWorkflow(values)
    }

    package static func == (left: JobWorkflow, right: JobWorkflow) -> Bool { left === right || left.values == right.values }
}

/// What a job waits for after it has given up its claim.
public struct JobSuspension: Sendable, Equatable {
    /// When the job gave up its claim.
    public package(set) var since: JobTimestamp
    /// The first of the pending steps that it waits for.
    public package(set) var step: JobStep
    /// How many steps it still waits for.
    public package(set) var count: Int
    /// Whether all of them must be settled. Otherwise any one wakes the job.
    public package(set) var needsAll: Bool
    /// Their offsets, ascending; empty in an answer without the steps.
    package var awaited: [Int] = []

    package init(since: JobTimestamp, step: JobStep, count: Int, needsAll: Bool) {
        self.since = since
        self.step = step
        self.count = count
        self.needsAll = needsAll
    }

    /// Nil if there is nothing to wait for.
    package init?(for awaited: [Int], of steps: StepList, needsAll: Bool, since: JobTimestamp) {
        guard let first = awaited.first else { return nil }
        self.init(since: since, step: steps[first], count: awaited.count, needsAll: needsAll)
        self.awaited = awaited
        // Its encoding has no place for these.
        step.digest = 0
        step.race = 0
        step.runMilliseconds = 0
        if step.attemptOf != nil {
            step.subject = nil
            step.value = []
        }
    }

    fileprivate var cost: Int { step.byteCount + 8 * awaited.count }
}

/// The job that posted this one as its child.
package struct JobCaller: Sendable, Equatable {
    /// Also the most ancestors that a rule looks at.
    package static let longestLead: UInt8 = 63

    package let link: JobLink
    /// The child goes on when its caller is trashed.
    package let isDetached: Bool
    /// 0, or one more than the lead of its ancestors in its own group. In a `fifo` group, a greater one goes first.
    package let lead: UInt8

    package init(_ link: JobLink, isDetached: Bool, lead: UInt8) {
        self.link = link
        self.isDetached = isDetached
        self.lead = lead
    }
}

extension NewJob {
    /// A job that the cluster posts to the same board when this one is trashed for any cause, with this one as its parent. It
    /// gets a new id each time, and can't have a key, dependencies, an `onTrash` or more than 256 KiB of details.
    public var onTrash: NewJob? {
        get { workflow?.values.hook }
        set {
            var hook = newValue
            hook?.id = JobID(high: 0, low: 0)
            hook?.traceparent = nil
            changeWorkflow { $0.hook = hook }
        }
    }

    package var workflow: JobWorkflow? { extras?.values.workflow }

    package mutating func changeWorkflow(_ change: (inout JobWorkflow.Values) -> Void) {
        extras = JobExtras.changing(extras) { $0.workflow = JobWorkflow.changing($0.workflow, change) }
    }
}

extension Job {
    /// The job's steps, in the order in which they were recorded. Only claims and reads of a single job have them. Those of a
    /// complete job are in its stored copy.
    public var steps: [JobStep] { workflow.map { Array($0.values.steps) } ?? [] }
    /// The signals that no wait has taken yet, the oldest first. An answer has them if it has the `steps`.
    public var signals: [JobSignal] { workflow?.values.inbox ?? [] }
    /// In a list, the number of the job's steps and signals, unless its `checkpoint` shows them all. Otherwise 0.
    public var omittedSteps: Int { workflow?.values.omitted ?? 0 }
    /// What the job waits for; nil unless it is suspended. A suspended job is `unclaimed`.
    public var suspension: JobSuspension? { workflow?.values.suspension }
    /// The job that posted this one as its child.
    public var calledBy: JobLink? { workflow?.values.caller?.link }
    /// The job that is posted when this one is trashed.
    public var onTrash: NewJob? { workflow?.values.hook }
    /// How many of the job's `failures` came before its last new step. Needs format 5.
    public var overcomeFailures: Int { Int(workflow?.values.countsAtLastStep.failures ?? 0) }
    /// How often attempts of its steps have failed. These count towards no limit of the job. Needs format 7.
    public var stepFailures: Int { Int(workflow?.values.stepFailures ?? 0) }
    /// How many signals were still in the inbox when the job was consumed. Needs format 5.
    public var lostSignals: Int { Int(workflow?.values.lostSignals ?? 0) }
    /// The job that `onTrash` has posted. A restore then needs a `StepReset`.
    public var onTrashJob: JobID? { workflow?.values.hookJob }

    package var workflow: JobWorkflow? { extras?.values.workflow }

    package mutating func changeWorkflow(_ change: (inout JobWorkflow.Values) -> Void) {
        changeRare { $0.extras = JobExtras.changing($0.extras) { $0.workflow = JobWorkflow.changing($0.workflow, change) } }
    }

    /// The job without its steps and signals.
    package var withoutSteps: Job {
        guard workflow != nil else { return self }
        var job = self
        job.changeWorkflow { values in
            values.steps = StepList()
            values.inbox = []
            values.lastPost = nil
            values.undone = nil
            values.suspension?.awaited = []
        }
        return job
    }
}
