import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard step version`.
struct StepVersionCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "version", abstract: "Print whether the job should take the new path of a changed script.",
        discussion: """
            It prints false, for good, if the job had got past this point before the command was added, and otherwise true. The \
            answer is the step $version:NAME. Don't ask while steps run in the background, since it counts the steps that the \
            script has not passed yet.

            Example:
              by_mail=$(jobboard step version by-mail)
              if $by_mail; then jobboard step run mail -- ./mail.sh
              else jobboard step run fax -- ./fax.sh; fi

            Manual: Docs/WorkflowRecipes.md#changing-code
            """)

    @Argument(help: ArgumentHelp("The name of the change.", valueName: "name"))
    var name: String

    @OptionGroup var claim: StepClaimOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        try claim.check(name, "a version's name", longest: BoardLimits().nameBytes - JobStep.versionPrefix.utf8.count)
        let step = JobStep.versionPrefix + name
        try await claim.withRun(board, cluster) { run in
            let folder = try run.requireFolder(for: "version")
            var job = try await run.begin([])
            if try run.step(step, kind: .value, of: job) == nil {
                let new = NewStep(step, .value(Array("\(!Self.hasPassed(job, in: folder))".utf8)))
                // The steps after it must still be compared.
                if run.isCheck { return try ScriptRun.print(json: new.value) }
                try run.requireRoom(for: [new], in: job)
                try await run.record([new])
                job = try await run.claimedJob()
            }
            try run.pass([step])
            if let recorded = try run.step(step, kind: .value, of: job) { try ScriptRun.print(json: run.result(of: recorded)) }
        }
    }

    private static func hasPassed(_ job: Job, in folder: RunFolder) -> Bool {
        let (steps, passed) = (job.stepList, folder.passed)
        // A step that this run has added says nothing about the earlier ones.
        let replayed = passed.subtracting(folder.names(in: .performed))
        let own = steps.indices.filter { !steps[$0].isInternal && replayed.contains(Array(steps[$0].name.utf8)) }
        return steps.hasPassed(besides: passed, own: own)
            || ScriptRun.checkpointedNames(of: job).contains { (bytes: [UInt8]) -> Bool in
                let name = String(decoding: bytes, as: UTF8.self)
                return !JobStep.isInternal(name: name) && !passed.contains(bytes) && steps.offset(of: name) == nil
            }
    }
}
