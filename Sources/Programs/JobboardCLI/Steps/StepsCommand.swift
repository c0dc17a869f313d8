import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard steps`.
struct StepsCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "steps",
        abstract: "List the steps of a job, in the order in which they were recorded.",
        discussion: """
            Those of a complete job come from a node's disk, without the large results of its children. -o id prints the steps' \
            names. A table lists the earlier attempts of a step below its row, with their errors.

            Example:
              jobboard steps 0b8a7a3e

            Manual: Docs/Workflows.md#steps
            """)

    private static let columns: [TextTable.Column] = [
        .init("STEP", .left, .cut), .init("KIND", .left, .optional), .init("STATE"), .init("STARTED", .left, .optional),
        .init("TOOK", .right), .init("ATTEMPTS", .right), .init("UNTIL", .left, .optional), .init("SIGNAL", .left, .cut),
        .init("CHILD"), .init("VALUE", .left, .cut),
    ]

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let steps = try await cluster.withClient(board: board.board) { try await $0.everyStep(of: job) }
        let listed: [JobStep] = steps.filter { !$0.isMark }
        let rows: [ShownStep] =
            output.format == .table
            ? ShownStep.fold(listed).flatMap { [$0] + $0.earlierAttempts } : listed.map { ShownStep(step: $0) }
        try RowPrinter.print(
            rows, output.format, columns: Self.columns, id: { $0.step.name }, json: { $0.write($1.step) }, cells: Self.cells)
    }

    private static func cells(of row: ShownStep) -> [String] {
        let until: String? = row.until.map(RFC3339.text)
        let child: String? = row.step.child?.id.description
        let attempts: String = row.attempts.map { "\($0)" } ?? ""
        return [
            row.name, row.kindName, row.state, RFC3339.text(row.step.startedOn), row.took ?? "", attempts, until ?? "",
            row.step.signal ?? "", child ?? "", StepText.value(of: row.step),
        ]
    }
}

extension JobboardClient {
    /// With the results of children, however large they are.
    func everyStep(of id: JobID, board: String? = nil) async throws(JobboardError) -> [JobStep] {
        var steps = [JobStep]()
        var next = 0 as Int?
        while let offset = next {
            let page = try await stepsPage(of: id, from: offset, board: board)
            steps += page.steps
            next = page.next
        }
        return steps
    }

    /// The job with those results in its steps.
    func withResults(_ job: Job) async throws(JobboardError) -> Job {
        guard job.steps.contains(where: \.isReferenced) else { return job }
        var job = job
        let steps = StepList(try await everyStep(of: job.id, board: job.board))
        job.changeWorkflow { $0.steps = steps }
        return job
    }
}
