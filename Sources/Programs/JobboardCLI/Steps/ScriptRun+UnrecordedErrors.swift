import BoardRules
import CommandSupport
import Glibc
import Jobboard
import Primitives

/// Jobs whose earlier runs may have caught the error of a step without recording it. They are held wherever this run might take
/// another path than those did.
extension ScriptRun {
    /// How long a new step waits for commands in the background to ask for the recorded steps after it.
    private static let timeForBranches = Duration.seconds(5)
    /// A shell starts its background commands with SIGINT ignored, and the worker starts the script without that.
    private static let isInBackground = IgnoredSignal.interrupt

    private var hasUnrecordedErrors: Bool { folder?.start == .unrecordedErrors }

    /// Before the job's first step, hold, attempt or error, at which the cluster forgets what kind of job it is.
    func markUnrecordedErrors(of job: Job) async throws {
        guard hasUnrecordedErrors, job.stepList.offset(of: JobStep.unrecordedErrorsMark) == nil else { return }
        do {
            try await record([NewStep(JobStep.unrecordedErrorsMark, .value(Array("true".utf8)))])
        } catch let error as JobboardError where error.code == .tooLarge || error.code == .notClaimed {
            // A job that has no room for this step can't begin another. One that has ended may still take a late result.
        }
    }

    /// Commands in the foreground of one parent process run in turn, so they are one branch of the script.
    func noteInBranch(_ names: [String]) throws(CommandFailure) {
        guard hasUnrecordedErrors, !Self.isInBackground else { return }
        try folder?.add(names.map(Self.inBranch), to: .sequential)
    }

    private static func inBranch(_ name: String) -> String { "\(getppid()) \(name)" }

    /// Earlier runs could fail with such an error and try again, so it must not trash the job.
    func noteUnexpected(errorsOf steps: [JobStep]) {
        guard hasUnrecordedErrors, let step = steps.last(where: { $0.kind == .value }) else { return }
        let reason =
            "the script has failed after the error of step '\(step.name)', and the job's earlier runs didn't record errors; "
            + "deploy a script that handles the step's exit code 10, or cancel the job"
        try? folder?.add([Console.printable(reason)], to: .unexpected)
    }

    /// Before a step, wait or child that the job has not recorded. `asked`: the steps of this command.
    func requireNoSkippedStep(before name: String, asking asked: [String], in job: Job) async throws {
        guard let folder, hasUnrecordedErrors, !isInStep, asked.contains(where: { job.stepList.offset(of: $0) == nil })
        else { return }
        let end = ContinuousClock.now + Self.timeForBranches
        while let later = firstUnasked(in: job, besides: asked, folder) {
            try folder.requireNoEnding()
            try requireRunningWorker()
            guard ContinuousClock.now < end else {
                throw hold(
                    "step '\(name)' is new, but the job has gone on to '\(later)', so an earlier run may have caught its error; "
                        + "skip it for this job with 'jobboard step version'. Only if it should run as well as '\(later)', "
                        + "cancel the job and restore it with \(ShellWord.option("--from-step", later)) or --afresh")
            }
            try await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Steps before one that this branch has passed may be inside that, or on a path that the job has left.
    private func firstUnasked(in job: Job, besides asked: [String], _ folder: RunFolder) -> String? {
        let (names, sequential) = (job.ownStepNames, folder.names(in: .sequential))
        let known = passed.union(asked.map { Array($0.utf8) })
        let reached: Int = names.lastIndex { sequential.contains(Array(Self.inBranch($0).utf8)) } ?? -1
        return names[(reached + 1)...].first { name in
            let state = job.stepList[named: name]?.state
            return !known.contains(Array(name.utf8)) && state != .withdrawn && state != .reopened
        }
    }

    /// The step of a sleep, wait or race. Earlier runs of such a job may have recorded those of one name in another order.
    func recordedName(of name: String, _ waits: [NewStep], isRace: Bool, in job: Job) throws(CommandFailure) -> String {
        var used = passed
        let next = job.stepList.nextName(of: name, isRace: isRace, passed: used)
        guard hasUnrecordedErrors else { return next }
        var fitting: [(name: String, steps: [JobStep])] = []
        while true {
            let other = job.stepList.nextName(of: name, isRace: isRace, passed: used)
            let (single, members) = (job.stepList[named: other].map { [$0] } ?? [], job.stepList.members(of: other))
            guard !single.isEmpty || !members.isEmpty else { break }
            used.insert(Array(other.utf8))
            let steps = isRace ? members : single
            // A digest marks a wait from an error's handler, or from after a change of the signal's name.
            let isPlain = other.hasSameBytes(as: next) || steps.allSatisfy { $0.kind == .child || $0.digest == 0 }
            if isPlain, steps.elementsEqual(waits, by: { $0.isLike($1) }) { fitting.append((other, steps)) }
        }
        let timed = fitting.filter { $0.steps.elementsEqual(waits, by: { $0.hasDeadline(of: $1) }) }
        if Self.isInBackground, fitting.count > 1, timed.count != 1, waits.contains(where: { $0.stepKind != .sleep }) {
            throw hold(
                "the job has several waits named '\(name)', and one in the background can't be matched with them; "
                    + "ask for them in the foreground, or cancel the job and restore it with --afresh")
        }
        // The signals of a loop keep their order, whatever their timeouts.
        let heedsTime = Self.isInBackground || waits.allSatisfy { $0.stepKind == .sleep }
        return ((heedsTime ? timed.first : nil) ?? fitting.first)?.name ?? next
    }
}

extension Job {
    var hasUnrecordedErrors: Bool {
        errorRecording == .off && hasOwnSteps || stepList.offset(of: JobStep.unrecordedErrorsMark) != nil
    }
}

extension JobStep {
    fileprivate func hasDeadline(of new: NewStep) -> Bool {
        switch new.deadline {
        case .after(let length): until == startedOn.adding(milliseconds: Int64(clamping: length))
        case .at(let time): until == time
        case nil: until == nil
        }
    }
}
