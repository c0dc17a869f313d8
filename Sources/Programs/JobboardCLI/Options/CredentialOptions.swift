import ArgumentParser
import BoardRules
import CommandSupport
import FoundationEssentials

/// The options that identify a claim: the job, its owner and the fence.
struct CredentialOptions: ParsableArguments {
    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @Option(help: ArgumentHelp("The owner name that the job was claimed under.", valueName: "name", variable: "JOBBOARD_WHO"))
    var who: String

    @Option(
        name: .customLong("fence"),
        help: ArgumentHelp(
            "The claim's fence; fails if the job has been claimed again since. Under 'jobboard work', the default is the run's.",
            valueName: "number"))
    var givenFence: UInt64?

    var fence: UInt64? {
        let environment = ProcessInfo.processInfo.environment
        guard givenFence == nil, environment["JOBBOARD_JOB"] == "\(job)" else { return givenFence }
        return environment["JOBBOARD_FENCE"].flatMap { UInt64($0) }
    }
}
