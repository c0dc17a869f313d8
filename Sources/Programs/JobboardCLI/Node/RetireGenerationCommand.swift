import ArgumentParser
import CommandSupport
import EventLog
import NodeServer

/// `jobboard retire-generation`.
struct RetireGenerationCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "retire-generation",
        abstract: "Give up a restore for good, and keep the cluster that it was to replace.",
        discussion: """
            Run this for each node that you keep, then start it or send it SIGHUP. The restore's nodes can no longer stop it, \
            and stop themselves when they meet it. Nodes that join later learn this from their peers.

            'restore-backup' and 'resume-node' print the generation. Retiring it also resumes a node that the restore has \
            stopped.

            Example:
              jobboard retire-generation 1885660012345678 /var/lib/jobboard

            Manual: Docs/Operating.md#giving-up-a-restore
            """)

    @Argument(help: ArgumentHelp("The generation, as 'restore-backup' and 'resume-node' print it.", valueName: "number"))
    var generation: UInt64

    @Argument(help: ArgumentHelp("The data folder of a node that you keep.", valueName: "folder"), completion: .directory)
    var folder: String

    @OptionGroup var confirmation: ConfirmationOptions

    func validate() throws {
        if "\(generation)".count != 16 { throw ValidationError("a generation has 16 digits") }
    }

    func run() throws {
        let disk = try PosixDisk(path: folder, access: .reader)
        guard try EventLog.owner(on: disk) != nil else {
            throw CommandFailure.usage(Console.printable("\(folder) is not the data folder of a node"))
        }
        let own = EventLog.origin(on: disk).generation
        guard generation > own else {
            throw CommandFailure.usage(Console.printable("\(folder) holds generation \(own), and can only retire a later one"))
        }
        let marker = try StopMarker.find(in: folder)
        if let marker, marker.restore != generation {
            let cause = marker.restore.map { "generation \($0); retire that one first" } ?? "another cause; see its log"
            throw CommandFailure.usage("this node was not stopped by generation \(generation), but by \(cause)")
        }
        guard try confirmation.allows("retire generation \(generation) for good, which stops its nodes") else { return }
        try HistoryNotes.retire(generation, in: folder)
        try marker?.overrule(in: folder)
        Console.note("generation \(generation) is retired; start the node, or send it SIGHUP")
    }
}
