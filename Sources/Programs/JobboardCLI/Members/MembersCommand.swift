import ArgumentParser
import CommandSupport
import WireFormat

/// `jobboard members`.
struct MembersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "members",
        abstract: "Add, replace and remove nodes while the cluster runs.",
        discussion: """
            A cluster has 1, 3, 5 or 7 voters, and makes one change at a time. The commands wait until the change is complete. \
            Interrupting them stops nothing, and repeating them is harmless. They warn first if the change would cost finished \
            jobs or events.

            Manual: Docs/Members.md, Docs/Commands/Nodes.md#jobboard-members
            """,
        subcommands: [MembersListCommand.self, Add.self, Replace.self, Remove.self, Cancel.self])

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add", abstract: "Add nodes. They become voters when they have caught up.",
            discussion: """
                First add the nodes to every node's cluster file, send SIGHUP to the running nodes, and start the new ones with \
                empty data folders. The command waits up to 10 minutes for that, or for --timeout if you give it.

                Example:
                  jobboard members add 4 5 --config cluster.json

                Manual: Docs/Members.md#from-one-node-to-three
                """)

        @Argument(help: ArgumentHelp("The new nodes.", valueName: "node"))
        var nodes: [UInt64]

        @OptionGroup var options: MemberChangeOptions

        func run() async throws {
            try await options.change(waits: true) { members in members.wanted + nodes }
        }
    }

    struct Replace: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "replace", abstract: "Replace a node, running or dead, with a new one that has a different id.",
            discussion: """
                Prepare the new node as for 'jobboard members add'. With --timeout, the command waits that long for it. A node \
                that only gets a new disk or address can keep its id, and needs no change of members.

                Example:
                  jobboard members replace 2 6 --config cluster.json

                Manual: Docs/Members.md#replacing-a-machine
                """)

        @Argument(help: "The node to remove.")
        var old: UInt64

        @Argument(help: "The node to add.")
        var new: UInt64

        @OptionGroup var options: MemberChangeOptions

        func validate() throws {
            if old == new { throw ValidationError("the new node needs a different id") }
        }

        func run() async throws {
            try await options.change { members throws(CommandFailure) in
                if members.wanted.contains(old), members.wanted.contains(new) { throw .usage("node \(new) is already a member") }
                return try members.wanted(without: [old]) + [new]
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove", abstract: "Remove nodes, running or dead. Their ids can't be used again.",
            discussion: """
                Removed nodes exit with code 2 and keep their data folders. Afterwards delete them from the cluster files, and \
                send SIGHUP to the others.

                Example:
                  jobboard members remove 4 5 --config cluster.json

                Manual: Docs/Members.md#shrinking
                """)

        @Argument(help: ArgumentHelp("The nodes to remove.", valueName: "node"))
        var nodes: [UInt64]

        @OptionGroup var options: MemberChangeOptions

        func run() async throws {
            try await options.change { members throws(CommandFailure) in try members.wanted(without: nodes) }
        }
    }

    struct Cancel: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "cancel", abstract: "Cancel a change whose new nodes are still catching up.",
            discussion: """
                The new nodes are removed, so another attempt needs new ids.

                Example:
                  jobboard members cancel --config cluster.json

                Manual: Docs/Members.md#when-a-change-waits
                """)

        @OptionGroup var options: MemberChangeOptions

        func run() async throws {
            try await options.change { members throws(CommandFailure) in
                guard members.phase != .switching else { throw .failed("the change is being completed, and can't be cancelled") }
                return members.ids(.voter)
            }
        }
    }
}

extension MembershipStatus {
    /// Throws unless each of the nodes is or was a member.
    fileprivate func wanted(without gone: [UInt64]) throws(CommandFailure) -> [UInt64] {
        for id in gone where !nodes.contains(where: { $0.id == id && $0.role != .outside }) {
            throw .usage("node \(id) is not a member, or was already removed; see 'jobboard members list'")
        }
        return wanted.filter { !gone.contains($0) }
    }

    /// A line about the change that is in progress; nil if there is none.
    var progress: String? {
        guard phase != .stable else { return nil }
        return "changing the voters to \(wanted.asNodes)" + (waitsFor.map { "; waiting because \(Console.printable($0))" } ?? "")
    }
}
