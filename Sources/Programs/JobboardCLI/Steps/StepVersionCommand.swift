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
              if $by_mail; then jobboard step run mail -- ./mail.sh; else jobboard step run fax -- ./fax.sh; fi

            Manual: Docs/WorkflowRecipes.md#changing-code
            """)

    @Argument(help: ArgumentHelp("The name of the change.", valueName: "name"))
    var name: String

    @OptionGroup var claim: StepClaimOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        try StepOptions.check(name, "a version's name", longest: BoardLimits().nameBytes - JobStep.versionPrefix.utf8.count)
    }

    func run() async throws {
        let step = JobStep.versionPrefix + name
        try await claim.withRun(board, cluster) { run in
            _ = try run.requireFolder(for: "version")
            var job = try await run.begin([])
            if try run.step(step, kind: .value, of: job) == nil {
                let new = NewStep(step, .value(Array("\(!Self.hasPassed(job, besides: run.passed))".utf8)))
                try run.requireRoom(for: [new], in: job)
                try await run.record([new])
                job = try await run.claimedJob()
            }
            try run.pass([step])
            if let recorded = try run.step(step, kind: .value, of: job) { try ScriptRun.print(json: run.result(of: recorded)) }
        }
    }

    private static func hasPassed(_ job: Job, besides passed: Set<[UInt8]>) -> Bool {
        let steps = job.stepList
        let reached = steps.lastIndex { $0.kind == .value && !$0.isInternal && passed.contains(Array($0.name.utf8)) }
        let isUnasked = { (name: [UInt8]) in name.first != UInt8(ascii: "$") && !passed.contains(name) }
        return steps.hasUnasked(besides: passed, reached: reached ?? -1)
            || ScriptRun.checkpointedNames(of: job).contains {
                isUnasked($0) && steps.offset(of: String(decoding: $0, as: UTF8.self)) == nil
            }
    }
}
