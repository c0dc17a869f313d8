import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard entities`.
struct EntitiesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "entities",
        abstract: "List the registered workers.",
        discussion: """
            'jobboard work' and the library's workers register automatically. A worker leaves the list when its session ends.

            Examples:
              jobboard entities
              jobboard entities --board mail -o id

            Manual: Docs/Concepts.md#a-worker-claims-it
            """)

    private static let columns: [TextTable.Column] = [
        .init("KIND"), .init("NAME", .left, .cut), .init("BOARD", .left, .cut), .init("SESSION", .right, .optional),
        .init("SINCE", .right), .init("DETAILS", .left, .cut),
    ]

    @Option(help: ArgumentHelp("Only workers that claim jobs from this board.", valueName: "name", variable: "JOBBOARD_BOARD"))
    var board: String?

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let entities = try await cluster.withClient { try await $0.entities(board: board) }
        let now = JobTimestamp.now
        try RowPrinter.print(
            entities, output.format, columns: Self.columns, id: { $0.content.name }, json: { $0.write($1) },
            cells: { entity in
                let age = DurationText.say(milliseconds: now.milliseconds - entity.registeredOn.milliseconds)
                return [
                    entity.content.kind, entity.content.name, entity.content.board ?? "-", "\(entity.session)", age,
                    String(decoding: entity.content.details, as: UTF8.self),
                ]
            })
    }
}
