import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard board set`.
struct BoardSetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Change how long a board keeps finished jobs, its backoff after failures, and its quota.",
        discussion: """
            Settings that you omit are unchanged. The board is created if necessary, and exists as long as it has settings. Asks \
            for confirmation if a lower limit may delete jobs.

            Examples:
              jobboard board set reports --keep-complete 100000 --keep-complete-for 7d
              jobboard board set mail --keep-trashed-for 30d --first-backoff 10s --longest-backoff 1h
              jobboard board set mail --reset
            """)

    @OptionGroup var target: BoardArgument

    @Option(help: ArgumentHelp("How many complete jobs to keep, with their results.", valueName: "number"))
    var keepComplete: Int?

    @Option(help: ArgumentHelp("The maximum total size of the complete jobs kept.", valueName: "bytes"))
    var keepCompleteBytes: Int?

    @Option(help: ArgumentHelp("How long to keep a complete job.", valueName: "duration"))
    var keepCompleteFor: Duration?

    @Option(help: ArgumentHelp("How long to keep a trashed job.", valueName: "duration"))
    var keepTrashedFor: Duration?

    @Option(
        help: ArgumentHelp(
            "The backoff after a job's first failure; it doubles with each further failure.", valueName: "duration"))
    var firstBackoff: Duration?

    @Option(help: ArgumentHelp("The maximum backoff after a failure.", valueName: "duration"))
    var longestBackoff: Duration?

    @Option(
        help: ArgumentHelp(
            "Where a job lines up after its backoff: posted (its old place, the default) or last (behind the ready jobs).",
            valueName: "order"))
    var retryOrder: BoardSettings.RetryOrder?

    @Option(help: ArgumentHelp("Refuse posts beyond this many unclaimed and claimed jobs.", valueName: "number"))
    var maxJobs: Int?

    @Flag(help: "Reset omitted settings to the cluster's defaults.")
    var reset = false

    @OptionGroup var confirmation: ConfirmationOptions
    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    private var settings: BoardSettings {
        var settings = BoardSettings()
        settings.keepComplete = keepComplete
        settings.keepCompleteBytes = keepCompleteBytes
        settings.keepCompleteFor = keepCompleteFor
        settings.keepTrashedFor = keepTrashedFor
        settings.firstBackoff = firstBackoff
        settings.longestBackoff = longestBackoff
        settings.retryOrder = retryOrder
        settings.maxJobs = maxJobs
        return settings
    }

    func validate() throws {
        if (keepComplete ?? 0) < 0 || (keepCompleteBytes ?? 0) < 0 { throw ValidationError("retention limits can't be negative") }
        if !reset, settings == BoardSettings() {
            throw ValidationError("specify at least one setting, such as --keep-complete 1000")
        }
    }

    func deletion(on board: BoardStatus) -> String? { settings.deletion(on: board, resets: reset) }

    func run() async throws {
        let status = try await cluster.withClient(board: target.board, key: idempotency.key) { client in
            let before = try await client.boardStatusOrEmpty()
            let deed = deletion(on: before) ?? (confirmation.dryRun ? "change the settings of board \(before.name)" : nil)
            if let deed, try !confirmation.allows(deed) { return before }
            try await client.configure(settings, resets: reset)
            return try await JobboardError.reading { try await client.boardStatusOrEmpty() }
        }
        try BoardPrinter.print(status, output.format)
    }
}

extension BoardSettings {
    /// What the settings may delete for good, for the user to agree to; nil if they keep at least as much as before.
    func deletion(on board: BoardStatus, resets: Bool) -> String? {
        func lowers<Limit: Comparable>(_ new: Limit?, _ old: Limit?) -> Bool {
            guard let new else { return false }
            return old.map { new < $0 } ?? true
        }
        let (old, limits) = (board.settings, BoardLimits())
        var jobs: [String] = []
        if board.trashed > 0, lowers(keepTrashedFor, old.keepTrashedFor) { jobs.append("trashed") }
        let keepsFewer =
            lowers(keepComplete ?? (resets ? limits.completedJobs : nil), old.keepComplete ?? limits.completedJobs)
            || lowers(keepCompleteBytes, old.keepCompleteBytes) || lowers(keepCompleteFor, old.keepCompleteFor)
            || resets && keepCompleteBytes == nil && old.keepCompleteBytes != nil
        if board.complete > 0, keepsFewer { jobs.append("complete") }
        guard !jobs.isEmpty else { return nil }
        return "delete the \(jobs.joined(separator: " and ")) jobs on board \(board.name) that exceed the new limits"
    }
}
