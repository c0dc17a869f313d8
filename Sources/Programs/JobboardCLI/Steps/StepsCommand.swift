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
            names.

            Example:
              jobboard steps 0b8a7a3e

            Manual: Docs/Workflows.md#steps
            """)

    private static let columns: [TextTable.Column] = [
        .init("STEP", .left, .cut), .init("KIND", .left, .optional), .init("STATE"), .init("STARTED", .left, .optional),
        .init("TOOK", .right), .init("UNTIL", .left, .optional), .init("SIGNAL", .left, .cut), .init("CHILD"),
        .init("VALUE", .left, .cut),
    ]

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let steps = try await cluster.withClient(board: board.board) { try await $0.everyStep(of: job) }
        try RowPrinter.print(
            steps, output.format, columns: Self.columns, id: { $0.name }, json: { $0.write($1) }, cells: Self.cells)
    }

    static func cells(of step: JobStep) -> [String] {
        let took: String? = step.endedOn.map { DurationText.say(milliseconds: $0.milliseconds - step.startedOn.milliseconds) }
        let (until, child): (String?, String?) = (step.until.map(RFC3339.text), step.child?.id.description)
        return [
            step.name, step.kind.name, step.state.name, RFC3339.text(step.startedOn),
            step.kind == .value ? "" : took ?? "", until ?? "", step.signal ?? "", child ?? "", StepText.excerpt(step.value),
        ]
    }
}

extension JobboardClient {
    /// With the results of children, however large they are.
    func everyStep(of id: JobID, board: String? = nil) async throws(JobboardError) -> [JobStep] {
        var (steps, next) = ([JobStep](), 0 as Int?)
        while let offset = next {
            let page = try await stepsPage(of: id, from: offset, board: board)
            steps += page.steps
            next = page.next
        }
        return steps
    }
}
