import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard board set`.
struct BoardSetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set",
        abstract: "Change how long a board keeps finished jobs, its backoff after failures, and its quotas.",
        discussion: """
            Settings that you omit are unchanged. The board is created if necessary. Asks for confirmation if a lower limit may \
            delete jobs, which don't return if you raise it again.

            Examples:
              jobboard board set reports --keep-complete 100000 --keep-complete-for 7d
              jobboard board set mail --max-jobs 100000 --max-bytes 512MiB

            Manual: Docs/Jobs.md#settings-of-a-board, Docs/JobRules.md#retention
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

    @Option(help: ArgumentHelp("Refuse posts beyond this size of the unclaimed and claimed jobs.", valueName: "size"))
    var maxBytes: ByteSize?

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
        settings.maxBytes = maxBytes?.bytes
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
            let after = try await JobboardError.reading { try await client.boardStatusOrEmpty() }
            if settings.hasOwnMemory, after.settings.keepCompleteFor != nil {
                let node = try? await client.status(timeout: .seconds(1))
                if let text = after.settings.ageWarning(on: node, journalDays: cluster.journalDays, now: .now) {
                    Console.warn(text)
                }
            }
            return after
        }
        try BoardPrinter.print(status, output.format)
    }
}

extension BoardSettings {
    /// Says what will forget complete jobs before `keepCompleteFor` does. A job lasts while it is in memory or on disk.
    /// `node` and `journalDays` are nil if unknown.
    func ageWarning(on node: NodeStatus?, journalDays: UInt64?, now: JobTimestamp) -> String? {
        guard let age = keepCompleteFor?.inMilliseconds else { return nil }
        if keepComplete == 0 || keepCompleteBytes == 0 {
            return "--keep-complete-for has no effect while --keep-complete or --keep-complete-bytes is 0"
        }
        guard let node else { return nil }
        let jobs = Figures.grouped(keepComplete ?? BoardLimits().completedJobs)
        let start = "memory holds at most \(jobs) of this board's complete jobs; others go before --keep-complete-for, since"
        guard let disk = node.budgets.first(where: { $0.name == "finished_bytes" }), disk.limit > 0 else {
            // A number that the user has chosen is no surprise.
            guard keepComplete == nil else { return nil }
            return "\(start) none are stored on disk (finished_bytes or journal_bytes is 0); raise --keep-complete"
        }
        let reach = node.finishedSince.map { now.milliseconds - $0.milliseconds } ?? 0
        guard reach < age else { return nil }
        // The rate so far is no guide until most of the space is used.
        if disk.used >= disk.limit / 4 * 3, Double(reach) / Double(disk.used) * Double(disk.limit) < Double(age) {
            let used = "\(Figures.bytes(disk.used)) of \(Figures.bytes(disk.limit))"
            return "\(start) the last \(DurationText.say(milliseconds: reach)) already take \(used); raise finished_bytes"
        }
        guard Double(age) > Double(journalDays ?? 30) * 86_400_000 else { return nil }
        let days = journalDays.map { "\($0)" } ?? "30, unless the cluster file raises it"
        return "\(start) journal_days is \(days)"
    }

    /// What the settings may delete for good, for the user to agree to; nil if they keep at least as much as before.
    func deletion(on board: BoardStatus, resets: Bool) -> String? {
        func lowers<Limit: Comparable>(_ new: Limit?, _ old: Limit?) -> Bool {
            guard let new else { return false }
            return old.map { new < $0 } ?? true
        }
        let old = board.settings
        let limits = BoardLimits()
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
