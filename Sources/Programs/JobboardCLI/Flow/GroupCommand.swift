import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard group`.
struct GroupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "group", abstract: "Limit how many jobs of a group run, and how often.",
        discussion: """
            A job's group is set by 'jobboard post --group'. Within a priority, groups take turns, with or without a policy.

            Manual: Docs/Flow.md#groups
            """,
        subcommands: [List.self, Show.self, GroupSetCommand.self, Delete.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the groups that have jobs, or the policies.",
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
                var page = try await flow.groups(matching: pattern, limit: policies ? 1 : 1000)
                guard !policies else { return try GroupPrinter.print(page.rules, options.output.format) }
                var groups = page.groups
                while let cursor = page.cursor {
                    page = try await flow.groups(matching: pattern, cursor: cursor)
                    groups += page.groups
                }
                try GroupPrinter.print(groups, options.output.format)
                if groups.isEmpty, !page.rules.isEmpty, Console.isErrorTerminal {
                    Console.note("no group has jobs; --policies lists the policies")
                }
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show a group with the policy that applies to it, or the policy of a pattern.",
            discussion: """
                Example:
                  jobboard group show customer:7

                Manual: Docs/Flow.md#groups
                """)

        @Argument(help: ArgumentHelp("A group's name, or the pattern of a policy.", valueName: "group"))
        var name: String

        @OptionGroup var options: FlowOptions

        func run() async throws {
            try await options.withFlow { flow in
                let page = try await flow.groups(matching: name, limit: 1)
                if GroupRule.prefix(of: name) == nil, let group = page.groups.first {
                    return try GroupPrinter.print(group, options.output.format)
                }
                try GroupPrinter.print(page.rule(name), options.output.format)
            }
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Delete a policy. Jobs are not affected.",
            discussion: """
                Asks for confirmation. Its groups get the next best matching policy, or no limits.

                Example:
                  jobboard group delete 'customer:*' --yes

                Manual: Docs/Flow.md#concurrency-and-rate-limits
                """)

        @Argument(help: ArgumentHelp("The policy's pattern.", valueName: "pattern"))
        var pattern: String

        @OptionGroup var options: FlowChangeOptions

        func run() async throws {
            try await options.withFlow { flow in
                if !options.confirmation.yes { _ = try await flow.groups(limit: 1).rule(pattern) }
                if try options.allows("delete the policy for groups '\(pattern)'", destroys: true) {
                    try await flow.deletePolicy(for: pattern)
                }
            }
        }
    }
}

extension GroupsPage {
    /// Throws `not_found`.
    func rule(_ pattern: String) throws(JobboardError) -> GroupRule {
        guard let rule = rules.first(where: { $0.pattern.hasSameBytes(as: pattern) }) else {
            throw JobboardError(.notFound, "there is no policy for groups '\(pattern)'; see 'jobboard group list --policies'")
        }
        return rule
    }
}
