import ArgumentParser
import BoardRules
import BoardState
import CommandSupport
import Jobboard

/// `jobboard group`.
struct GroupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "group", abstract: "Limit how many jobs of a group run and how often, or pause it.",
        discussion: """
            A job's group is set by 'jobboard post --group'. Within a priority, groups take turns, with or without a policy.

            Manual: Docs/Flow.md#groups
            """,
        subcommands: [List.self, Show.self, GroupSetCommand.self, Delete.self, Pause.self, Resume.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "List the groups that have jobs or are paused, or the policies.",
            discussion: """
                LIMITED says why a group can't start a job now.

                Examples:
                  jobboard group list 'customer:*'
                  jobboard group list --policies

                Manual: Docs/Flow.md#groups
                """)

        @Argument(help: ArgumentHelp("Only groups that match: a name, or a prefix followed by *.", valueName: "pattern"))
        var pattern = "*"

        @Flag(help: "List the board's policies instead.")
        var policies = false

        @OptionGroup var options: FlowOptions

        func run() async throws {
            try await options.withFlow { flow in
                guard !policies else { return try GroupPrinter.print(await flow.policies(), options.output.format) }
                var page = try await flow.groups(matching: pattern)
                var groups = page.groups
                while let cursor = page.cursor {
                    page = try await flow.groups(matching: pattern, cursor: cursor)
                    groups += page.groups
                }
                try GroupPrinter.print(groups, options.output.format)
                if groups.isEmpty, page.ruleCount > 0, Console.isErrorTerminal {
                    Console.note("no group has jobs; --policies lists the policies")
                }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a group with the policy that applies to it, or the policy of a pattern.",
            discussion: """
                Example:
                  jobboard group show customer:7

                Manual: Docs/Flow.md#groups
                """)

        @Argument(help: ArgumentHelp("A group's name, or the pattern of a policy.", valueName: "group"))
        var name: String

        @Flag(help: "Show the pattern's shared limit.")
        var together = false

        @OptionGroup var options: FlowOptions

        func run() async throws {
            try await options.withFlow { flow in
                let page = try await flow.groups(matching: name, limit: 1)
                if !together, GroupRule.prefix(of: name) == nil, let group = page.groups.first {
                    return try GroupPrinter.print(group, options.output.format)
                }
                try GroupPrinter.print(page.rule(name, together: together), options.output.format)
            }
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a policy. Jobs are not affected.",
            discussion: """
                Asks for confirmation. Its groups get the next best matching policy, or no limits.

                Example:
                  jobboard group delete 'customer:*' --yes

                Manual: Docs/Flow.md#concurrency-and-rate-limits
                """)

        @Argument(help: ArgumentHelp("The policy's pattern.", valueName: "pattern"))
        var pattern: String

        @Flag(help: "Delete the pattern's shared limit instead.")
        var together = false

        @OptionGroup var options: FlowChangeOptions

        func run() async throws {
            try await options.withFlow { flow in
                if !options.confirmation.yes {
                    _ = try await flow.groups(matching: pattern, limit: 1).rule(pattern, together: together)
                }
                let what = together ? "shared limit" : "policy"
                if try options.allows("delete the \(what) for groups '\(pattern)'", destroys: true) {
                    try await flow.deletePolicy(for: pattern, together: together)
                }
            }
        }
    }

    struct Pause: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "pause", abstract: "Stop the claims of one group.",
            discussion: """
                Posts and running jobs go on, and the group keeps its limits. A second pause replaces the first.

                Example:
                  jobboard group pause endpoint:7 --reason 'answers 503' --for 1h

                Manual: Docs/Flow.md#pausing-a-group
                """)

        @Argument(help: ArgumentHelp("The group's name.", valueName: "group"))
        var name: String

        @Option(help: ArgumentHelp("Why; 'jobboard explain' shows it.", valueName: "text"))
        var reason: String?

        @Option(help: ArgumentHelp("Resume automatically at this time (RFC 3339).", valueName: "time"))
        var until: JobTimestamp?

        @Option(name: .customLong("for"), help: ArgumentHelp("Resume automatically after this long.", valueName: "duration"))
        var length: Duration?

        @OptionGroup var options: FlowChangeOptions

        func validate() throws {
            if until != nil, length != nil { throw ValidationError("--until and --for can't be used together") }
        }

        func run() async throws {
            try CommandValidator.checkLocally(
                .pauseGroup(name, reason: reason, until: until, milliseconds: length?.clampedMilliseconds))
            try await options.withFlow { flow in
                guard try options.allows("pause group '\(name)'") else { return }
                try await flow.pauseGroup(name, reason: reason, until: until, for: length)
                try GroupPrinter.print(await JobboardError.reading { try await flow.group(name) }, options.format)
            }
        }
    }

    struct Resume: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "resume", abstract: "End the pause of a group.",
            discussion: """
                Example:
                  jobboard group resume endpoint:7

                Manual: Docs/Flow.md#pausing-a-group
                """)

        @Argument(help: ArgumentHelp("The group's name.", valueName: "group"))
        var name: String

        @OptionGroup var options: FlowChangeOptions

        func run() async throws {
            try CommandValidator.checkLocally(.resumeGroup(name))
            try await options.withFlow { flow in
                guard try options.allows("resume group '\(name)'") else { return }
                try await flow.resumeGroup(name)
                try GroupPrinter.print(await JobboardError.reading { try await flow.group(name) }, options.format)
            }
        }
    }
}

extension GroupsPage {
    /// Throws `not_found`.
    func rule(_ pattern: String, together: Bool) throws(JobboardError) -> GroupRule {
        let named = rules.filter { $0.pattern.hasSameBytes(as: pattern) }
        if let rule = named.first(where: { $0.policy.together == together }) { return rule }
        let hint = named.isEmpty || together ? "see 'jobboard group list --policies'" : "for its shared limit, add --together"
        throw JobboardError(.notFound, "there is no \(together ? "shared limit" : "policy") for groups '\(pattern)'; \(hint)")
    }
}
