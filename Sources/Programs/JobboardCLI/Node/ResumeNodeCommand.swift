import ArgumentParser
import CommandSupport
import NodeServer

/// `jobboard resume-node`.
struct ResumeNodeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume-node",
        abstract: "Let a node start again that has stopped because of another cluster.",
        discussion: """
            A node stops, and stays stopped, when it learns that a restore has replaced its cluster, or that it leads a second \
            one. Run this only if its side is the right one, and stop the other side first: that side can no longer stop this \
            node, so both would hand out the same jobs.

            Example:
              jobboard resume-node /var/lib/jobboard
            """)

    @Argument(help: ArgumentHelp("The node's data folder.", valueName: "folder"), completion: .directory)
    var folder: String

    func run() throws {
        let wasStopped = try StopMarker.overrule(in: folder)
        guard wasStopped else { throw CommandFailure.usage(Console.printable("\(folder) is not the folder of a stopped node")) }
        Console.note("the node may start again")
    }
}
