import BoardRules
import CommandSupport
import Glibc
import Jobboard

/// Jobs whose earlier runs may have caught the error of a step without recording it. They are held wherever this run might take
/// another path than those did.
extension ScriptRun {
    /// A shell starts its background commands with SIGINT ignored, and the worker starts the script without that.
    static let isInBackground = IgnoredSignal.interrupt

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
        try folder?.add(names.map { Self.branch + $0 }, to: .sequential)
    }

    var stepsInBranch: Set<[UInt8]> {
        let prefix = Array(Self.branch.utf8)
        return Set((folder?.names(in: .sequential) ?? []).filter { $0.starts(with: prefix) }.map { Array($0[prefix.count...]) })
    }

    private static var branch: String { "\(getppid()) " }

    /// Earlier runs could fail with such an error and try again, so it must not trash the job.
    func noteUnexpected(errorsOf steps: [JobStep]) {
        guard hasUnrecordedErrors, let step = steps.last(where: { $0.kind == .value }) else { return }
        let reason =
            "the script has failed after the error of step '\(step.name)', and the job's earlier runs didn't record errors; "
            + "deploy a script that handles the step's exit code 10, or cancel the job"
        try? folder?.add([Console.printable(reason)], to: .unexpected)
    }
}
