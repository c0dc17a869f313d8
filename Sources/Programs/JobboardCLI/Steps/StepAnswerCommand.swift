import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard step answer`.
struct StepAnswerCommand: ScriptCommand {
    static let configuration = CommandConfiguration(
        commandName: "answer", abstract: "Answer or refuse the request that a wait or a race has taken.",
        discussion: """
            The answer is a step, so a replay doesn't give it again. For a signal that wants no answer, nothing happens. If \
            the answer is too large, the exit code is 10, and the script may give another.

            Example:
              while text=$(jobboard step wait say --for 10m); do
                jobboard step answer say --value "$text"
              done

            Manual: Docs/Conversations.md#requests
            """)

    @OptionGroup var options: StepOptions

    @Option(help: ArgumentHelp("The answer. At most 64 KiB. Default: null.", valueName: "JSON|@FILE|-"))
    var value: String?

    @Option(parsing: .unconditional, help: ArgumentHelp("Refuse the request, for this reason.", valueName: "text"))
    var refuse: String?

    @Option(help: ArgumentHelp("Which of the waits with this name, counted from 1. Default: the last.", valueName: "number"))
    var number: Int?

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        if value != nil, refuse != nil { throw ValidationError("--value and --refuse can't be used together") }
        if number ?? 1 < 1 { throw ValidationError("--number must be at least 1") }
    }

    func run() async throws {
        let given: [UInt8]? = try JSONArgument.read(ifGiven: value, option: "--value")
        let json = JSONSyntax.compacted(given ?? refuse.map { JSONMember.quoted($0.utf8) } ?? Array("null".utf8))
        try await options.withRun(board, cluster) { run in
            let job = try await run.begin()
            let wait = try wait(in: job, run)
            guard let request = wait.request else { return }
            var step = NewStep(wait.nameOfAnswer, .value(json))
            step.answer = StepAnswer(to: request, refuses: refuse != nil)
            guard run.folder?.passed.contains(Array(step.name.utf8)) != true else {
                throw run.rejection("the request of step '\(wait.name)' is answered twice in one run")
            }
            var replay = run.replay(of: job)
            if try run.ask(&replay, { try $0.step(step.name) }) == nil { try await record(step, in: run, job, replay) }
            try run.pass([step.name])
        }
    }

    private func wait(in job: Job, _ run: ScriptRun) throws -> JobStep {
        let names: [String] = run.folder?.waits(named: options.step) ?? [options.step]
        guard let name = names.dropFirst(max(0, (number ?? names.count) - 1)).first, let step = job.stepList[named: name],
            step.hasTakenSignal
        else { throw CommandFailure.usage("step '\(options.step)' has not taken a signal in this run, so there is no request") }
        return step
    }

    private func record(_ step: NewStep, in run: ScriptRun, _ job: Job, _ replay: ScriptReplay) async throws {
        try await run.requireNoObstacle(before: [step.name], in: job)
        do {
            try await run.record(replay.marks(for: step.name) + [step], handled: try await run.errorsToMark(in: job))
        } catch let error as JobboardError where error.code == .tooLarge {
            throw run.rejection("can't answer: \(error.message)", code: error.code.rawValue)
        }
        try? run.folder?.add([step.name], to: .performed)
    }
}
