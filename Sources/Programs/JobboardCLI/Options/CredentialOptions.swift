import ArgumentParser
import BoardRules
import CommandSupport

/// The options that identify a claim: the job, its owner and the fence.
struct CredentialOptions: ParsableArguments {
    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @Option(help: ArgumentHelp("The owner name that the job was claimed under.", valueName: "name", variable: "JOBBOARD_WHO"))
    var who: String

    @Option(help: ArgumentHelp("The claim's fence; fails if the job has been claimed again since.", valueName: "number"))
    var fence: UInt64?
}
