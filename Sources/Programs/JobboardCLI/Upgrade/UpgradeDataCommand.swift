import ArgumentParser
import BoardState
import CommandSupport
import Consensus
import DataUpgrade
import EventLog
import NodeEngine
import NodeServer
import NodeStorage
import WireFormat

/// `jobboard upgrade data`.
struct UpgradeDataCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "data",
        abstract: "Convert the data folders of the first release.",
        discussion: """
            Stop all nodes and bring their folders to one machine, since their logs end differently. Jobs, claims, results, \
            keys, fences, positions and events are kept. Each old folder stays beside the new one, as FOLDER.8e58e42. If the \
            command is interrupted, run it again.

            A folder can't be a mount point, and its disk needs space for both copies. Folders of 0.1.0 need no conversion.

            Examples:
              jobboard upgrade data jobboard-data
              jobboard upgrade data --config cluster.json n1 n2 n3

            Manual: Docs/Upgrading.md#from-the-first-release
            """)

    @Argument(help: ArgumentHelp("The data folder of every node.", valueName: "folder"), completion: .directory)
    var folders: [String]

    @Option(
        help: ArgumentHelp(
            "The cluster file. Default: the single node of 'jobboard serve'.", valueName: "file", variable: "JOBBOARD_CONFIG"),
        completion: .file())
    var config: String?

    @Flag(help: "Convert although the folders of a minority are lost. Those nodes then start with empty folders.")
    var allowMissing = false

    @OptionGroup var output: OutputOptions

    func run() async throws {
        let configuration = try config.map { try ClusterConfiguration.load(file: $0) } ?? .singleNode()
        guard Set(folders.map(FolderSwap.resolved)).count == folders.count else {
            throw CommandFailure.usage("a folder is named twice")
        }
        let all = try folders.map { try FolderSwap(path: $0) }
        guard all.contains(where: \.isOld) else {
            return try output.print(["nothing to convert: no folder was written by 8e58e42"]) { $0.field("converted", false) }
        }
        try check(all, configuration)
        guard let late = all.first(where: { !$0.isDone }) else {
            return try output.print(["already converted; nothing was changed"]) { $0.field("converted", false) }
        }
        guard let best = OldFolder.best(of: all.map(\.old)),
            let source = all.first(where: { $0.node == best.report.identity.node })
        else { throw CommandFailure.failed("no folder is intact") }
        if let other = all.first(where: { best.contradicts($0.old) }) {
            throw CommandFailure.usage("\(source.path) and \(other.path) have different histories; they are not of one cluster")
        }
        let founders = try configuration.founders()
        let new: NewFolder
        do {
            new = try best.converted(settings: configuration.engineSettings(), voters: founders)
        } catch {
            throw CommandFailure(
                .failed, code: "damaged", "\(source.path): \(error); let 8e58e42 repair it first, nothing was changed")
        }
        for folder in all { try folder.checkFits(new, for: late.node) }
        // No folder is replaced before all new ones are durable.
        for folder in all { try folder.prepare(new, segmentBytes: configuration.segmentBytes) }
        for folder in all { try folder.swap() }
        let lines =
            ["converted \(BackupText.jobs(in: new.state)), through position \(new.state.machine.lastPosition)"]
            + all.map { "node \($0.node): \($0.path); the old folder is \($0.keptPath)" }
        try output.print(lines, ids: all.map(\.path)) { json in
            json.field("converted", true)
            BackupText.write(new.state, to: &json)
        }
    }

    private func check(_ all: [FolderSwap], _ configuration: ClusterConfiguration) throws(CommandFailure) {
        let ids = configuration.nodes.map(\.id)
        for folder in all {
            let identity = folder.old.report.identity
            guard identity.cluster == configuration.cluster, ids.contains(identity.node) else {
                let hint =
                    config == nil
                    ? "pass its cluster file with --config" : "it is not in the file of cluster \"\(configuration.cluster)\""
                throw .usage("\(folder.path) belongs to \(identity); \(hint)")
            }
            guard all.count(where: { $0.node == folder.node }) == 1 else {
                throw .usage("two folders belong to node \(folder.node)")
            }
            // One without any command looks the same in every version.
            guard folder.isOld || folder.old.report.last.nextCommand == 0 else {
                throw .usage("\(folder.path) was not written by 8e58e42, but other folders were")
            }
        }
        guard all.count(where: \.old.knowsItsEnd) > ids.count / 2 else {
            throw .usage("intact folders of \(ids.count / 2 + 1) nodes are needed to tell what was acknowledged")
        }
        if !allowMissing, let missing = ids.first(where: { id in !all.contains { $0.node == id } }) {
            throw .usage("the folder of node \(missing) is not given; pass --allow-missing if it is lost")
        }
    }
}
