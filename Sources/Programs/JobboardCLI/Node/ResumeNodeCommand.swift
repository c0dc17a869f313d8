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
            node, so both would hand out the same jobs. On a terminal, the command asks first.

            Example:
              jobboard resume-node /var/lib/jobboard

            Manual: Docs/Operating.md#two-clusters
            """)

    @Argument(help: ArgumentHelp("The node's data folder.", valueName: "folder"), completion: .directory)
    var folder: String

    @Flag(help: "Don't ask for confirmation.")
    var yes = false

    func run() throws {
        guard let marker = try StopMarker.find(in: folder) else {
            throw CommandFailure.usage(Console.printable("\(folder) is not the folder of a stopped node"))
        }
        guard !marker.isFinal else {
            throw CommandFailure.usage("this node's generation was retired for good; 'jobboard backup --data' saves its jobs")
        }
        // The folder has no addresses, and silence would not prove that the other side has stopped.
        let risk = "if the other side still runs, both will hand out the same jobs"
        let isConfirmed = try !yes && ConfirmationOptions.isInteractive && ConfirmationOptions.ask("resume this node; \(risk)")
        try marker.overrule(in: folder)
        if !isConfirmed { Console.warn("\(risk); stop it before you start this node") }
        Console.note("the node may start again")
        if let generation = marker.restore {
            Console.note("to give up the restore for good, run 'jobboard retire-generation \(generation) FOLDER' for each node")
        }
    }
}
