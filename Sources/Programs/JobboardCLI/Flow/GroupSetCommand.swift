import ArgumentParser
import BoardRules
import BoardState
import CommandSupport
import Jobboard
import Primitives

/// `jobboard group set`.
struct GroupSetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Set the limits of the groups that match a pattern.",
        discussion: """
            Limits that you omit are unchanged. Only one policy applies to a group: the one with its exact name, or else the one \
            with the longest prefix. Besides that, all shared limits apply whose patterns match.

            Examples:
              jobboard group set 'customer:*' --running 2 --rate 30/1m --burst 5
              jobboard group set 'account:*' --running 1 --order fifo
              jobboard group set 'customer:*' --together --running 50 --rate 100/1s

            Manual: Docs/Flow.md#concurrency-and-rate-limits, Docs/JobRules.md#groups
            """)

    @Argument(help: ArgumentHelp("A group's name, or a prefix followed by *.", valueName: "pattern"))
    var pattern: String

    @Option(help: ArgumentHelp("The maximum number of claimed jobs; 0 stops the group.", valueName: "number"))
    var running: Int?

    @Option(
        name: .customLong("rate"), parsing: .singleValue,
        help: ArgumentHelp("The maximum rate of claims, such as 30/1m; can be repeated up to 3 times.", valueName: "count/period")
    )
    var rates: [String] = []

    @Option(
        name: .customLong("burst"), parsing: .singleValue,
        help: ArgumentHelp("How many claims may come at once; one for each --rate, in order.", valueName: "number"))
    var bursts: [Int] = []

    @Option(help: ArgumentHelp("The share of claims, compared with other busy groups: 1 to 1000.", valueName: "number"))
    var weight: Int?

    @Option(
        help: ArgumentHelp(
            "ready (the default) skips jobs that are delayed or have failed; with fifo, the group waits for its oldest job.",
            valueName: "order"))
    var order: GroupPolicy.Order?

    @Option(help: ArgumentHelp("Refuse posts beyond this many unclaimed and claimed jobs.", valueName: "number"))
    var maxJobs: Int?

    @Flag(help: "Set a shared limit: --running and --rate bind all matching groups in sum, and '*' the whole board.")
    var together = false

    @Flag(help: "Remove the limits that are omitted.")
    var reset = false

    @OptionGroup var options: FlowChangeOptions

    private func policy() throws -> GroupPolicy {
        if bursts.count > rates.count {
            throw ValidationError("--burst belongs to a rate; give both, such as --rate 30/1m --burst 5")
        }
        let parsed = try rates.enumerated().map { index, text in
            guard var rate = GroupPolicy.Rate(spelled: text) else {
                throw ValidationError("--rate must be a count and a period, such as 30/1m or 5/s, not '\(text)'")
            }
            rate.burst = index < bursts.count ? bursts[index] : nil
            return rate
        }
        return GroupPolicy(running: running, rates: parsed, weight: weight, order: order, maxJobs: maxJobs, together: together)
    }

    func validate() throws {
        guard try policy() == GroupPolicy(together: together), !reset else { return }
        throw ValidationError("specify at least one limit, such as --running 2")
    }

    /// Nil unless the pattern is a prefix as regular expressions, AMQP or SQL write it. `eu.*` is a prefix of ours.
    private var meantPattern: String? {
        let isAnchored = pattern.hasPrefix("^")
        var text = pattern.dropFirst(isAnchored ? 1 : 0)
        let wildcard: String? = [".*", ".+", "#", "%"].first { text.hasSuffix($0) }
        text = text.dropLast(wildcard?.count ?? 0)
        guard !text.contains(where: { "*$|([\\".contains($0) }) else { return nil }
        let endsPart = text.last.map { ":./".contains($0) } ?? true
        return isAnchored || endsPart && (wildcard != nil || text.last == ":") ? "\(text)*" : nil
    }

    func run() async throws {
        let policy = try policy()
        try CommandValidator.checkLocally(.setGroup(pattern: pattern, policy, resets: reset))
        if let meant = meantPattern {
            let command = Suggestion.retyped { words in words = words.map { $0.hasSameBytes(as: pattern) ? meant : $0 } }
            Console.warn("'\(pattern)' is taken literally, since the only wildcard is a * at the end; for a prefix: \(command)")
        }
        try await options.withFlow { flow in
            guard try options.allows("set the policy for groups '\(pattern)'") else { return }
            try await flow.setPolicy(policy, for: pattern, resets: reset)
            let page = try await JobboardError.reading { try await flow.groups(matching: pattern, limit: 1) }
            try GroupPrinter.print(page.rule(pattern, together: together), options.format)
        }
    }
}

extension CommandValidator {
    /// Checks the arguments as a node would, so that a dry run finds the same mistakes.
    static func checkLocally(_ command: FlowCommand) throws(JobboardError) {
        if let error = CommandValidator(format: .newest).validate(.flow(board: "default", command)) { throw error.reworded }
    }
}
