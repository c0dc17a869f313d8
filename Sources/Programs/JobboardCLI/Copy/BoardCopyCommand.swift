import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard board copy`.
struct BoardCopyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "copy",
        abstract: "Copy boards, or some of their jobs, from another cluster.",
        discussion: """
            Copies the unclaimed, claimed and trashed jobs, and the board's settings, pauses, group policies and schedules. Stop \
            the posters and workers of both boards first. The other cluster is only read, so its schedules keep running. The \
            command can be repeated; it exits with 4 if jobs can't be copied.

            Examples:
              jobboard board copy --all-boards --from-config old.json --config new.json
              jobboard board copy 'name=resize state=trashed' --board images \\
                --from-nodes 127.0.0.1:7209

            Manual: Docs/Operating.md#moving-jobs-to-another-cluster, Docs/Commands/Boards.md#jobboard-board-copy
            """)

    @OptionGroup var filter: FilterArgument

    @Flag(help: "Copy all boards.")
    var allBoards = false

    @Option(help: ArgumentHelp("Client addresses of the cluster to copy from.", valueName: "host:port,…"))
    var fromNodes: String?

    @Option(help: ArgumentHelp("The file of the cluster to copy from.", valueName: "file"), completion: .file())
    var fromConfig: String?

    @Option(help: ArgumentHelp("Like --tls-ca, for the cluster to copy from.", valueName: "file"), completion: .file())
    var fromTlsCa: String?

    @Option(help: ArgumentHelp("Like --token-file, for the cluster to copy from.", valueName: "file"), completion: .file())
    var fromTokenFile: String?

    @OptionGroup var copying: CopyOptions
    @OptionGroup var confirmation: ConfirmationOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if (fromNodes == nil) == (fromConfig == nil) { throw ValidationError("specify either --from-nodes or --from-config") }
        if allBoards, BoardOptions.isTyped { throw ValidationError("--all-boards and --board can't be used together") }
    }

    func run() async throws {
        let filter = try filter.read()
        var other = cluster
        other.nodes = fromNodes
        other.config = fromConfig
        other.authorities = fromTlsCa
        other.tokenFile = fromTokenFile
        try await cluster.withClient { target in
            let copies = try await other.withClient { source in
                var copies: [BoardCopy] = []
                for name in allBoards && filter.board == nil ? try await source.boardNames() : [filter.board ?? board.board] {
                    let isWhole = filter.terms.allSatisfy { $0.field == .board }
                    let jobs = try await CopySource(board: name, filter: isWhole ? nil : filter, in: source)
                    copies.append(try await BoardCopy(jobs, to: target, dropsLostParents: copying.dropLostParents))
                }
                return copies
            }
            let deeds = ["copy " + Self.summary(copies)] + copies.compactMap(\.deletion)
            guard try confirmation.allows(deeds.joined(separator: ", and ")) else { return }
            var conflicts = 0
            for copy in copies { conflicts += try await copy.write(to: target).conflicts }
            try report(copies, conflicts: conflicts)
        }
    }

    private func report(_ copies: [BoardCopy], conflicts: Int) throws(CommandFailure) {
        let losses = copies.flatMap(\.plan.copies).flatMap(\.losses)
        for loss in CopyPlan.Loss.allCases where losses.contains(loss) {
            Console.note("\(PostingTally.count(losses.count { $0 == loss }, "job")) \(loss.rawValue)")
        }
        guard conflicts == 0 else { throw .notCopied(conflicts) }
        try output.print(["copied " + Self.summary(copies)], ids: copies.flatMap(\.plan.copies).map { "\($0.job.id)" }) { json in
            json.field("boards", UInt64(copies.count))
            json.field("jobs", UInt64(Self.sum(copies, \.plan.copies.count)))
            json.field("replaced", UInt64(Self.sum(copies, \.plan.replaced.count)))
            json.field("present", UInt64(Self.sum(copies, \.plan.present.count)))
            json.field("policies", UInt64(Self.sum(copies) { $0.setup?.rules.count ?? 0 }))
            json.field("schedules", UInt64(Self.sum(copies) { $0.setup?.schedules.count ?? 0 }))
        }
    }

    private static func sum(_ copies: [BoardCopy], _ count: (BoardCopy) -> Int) -> Int { copies.map(count).reduce(0, +) }

    private static func summary(_ copies: [BoardCopy]) -> String {
        let boards = copies.count == 1 ? "board \(copies[0].board)" : PostingTally.count(copies.count, "board")
        var text = "\(PostingTally.count(sum(copies, \.plan.copies.count), "job")) of \(boards)"
        if copies.contains(where: { $0.setup != nil }) {
            let schedules = PostingTally.count(sum(copies) { $0.setup?.schedules.count ?? 0 }, "schedule")
            text += ", with settings, pauses, group policies and \(schedules)"
        }
        let replaced = sum(copies, \.plan.replaced.count)
        let present = sum(copies, \.plan.present.count)
        if replaced > 0 { text += ", replacing \(Figures.grouped(replaced)) whose dependencies were purged" }
        return present > 0 ? text + ", skipping \(Figures.grouped(present)) already there" : text
    }
}
