import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// What all commands have that begin a bulk operation, and how they do it.
struct BulkOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Change at most this many jobs, oldest first.", valueName: "number"))
    var limit: Int?

    @Option(help: ArgumentHelp("Change at most this many jobs per second, such as 50 or 50/s.", valueName: "number"))
    var rate: BulkRate?

    @Option(help: ArgumentHelp("The reason, shown to everyone watching the board.", valueName: "text"))
    var reason: String?

    @Option(help: ArgumentHelp("The name to record as the requester.", valueName: "name", variable: "JOBBOARD_WHO"))
    var who: String?

    @Flag(help: "Wait for the operation to finish, and show its progress.")
    var wait = false

    @OptionGroup var confirmation: ConfirmationOptions
    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if let limit, limit < 1 { throw ValidationError("--limit must be at least 1") }
    }

    /// The operation that is asked for. A board that the filter names goes before `--board`.
    func request(_ action: BulkAction, on filter: JobFilter) throws(JobboardError) -> BulkRequest {
        var request = BulkRequest(board: filter.board ?? board.board, filter: filter, action: action)
        request.limit = limit
        request.rate = rate?.perSecond
        request.worker = who
        request.reason = reason
        if var refusal = request.refusal {
            refusal.message += BulkHints.afterRefusal(of: request)
            throw refusal
        }
        return request
    }

    func run(_ request: BulkRequest, withDependants: Bool, reset: StepReset?) async throws {
        var request = request
        request.includesDependants = withDependants
        request.reset = reset
        try await cluster.withClient(board: request.board, key: idempotency.key) { client in
            let preview = confirmation.yes ? nil : try await look(request, client)
            let notices = if let preview { preview.notices } else { await client.notices(before: request) }
            NoticePrinter.print(warnings: notices.warnings)
            await BulkHints.warnOfHooks(before: request, client)
            await BulkHints.warnOfExpiry(before: request, preview, client)
            NoticePrinter.print(refusals: notices.refusals, of: request.action)
            if let preview {
                await BulkHints.warn(of: request, changesNothing: preview.changeable == 0, client)
                guard try confirms(request, preview) else { return }
                // What was posted since was not counted. But a request that is made again under its key must be the same.
                if idempotency.key == nil, !request.purgesDisks, request.filter.terms.count < BoardLimits().filterTerms {
                    try? request.filter.add(.position(atMost: preview.position))
                }
            }
            if let reset {
                let restore = SerialRestore(request: request, reset: reset, client: client)
                return try await restore.run(told: notices.refusals, output.format)
            }
            let operation = try await client.startBulk(request)
            // Only these checks have no limit of time, so they have failed if they are partial.
            let wantedAll = request.states.contains(.trashed) && !request.purgesComplete
            if notices.isPartial, wantedAll || !notices.warnings.isEmpty {
                Console.note("not all jobs were checked for warnings; --dry-run checks all")
            }
            let last = wait ? try await end(of: operation, client) : operation
            try BulkPrinter.printOne(last, output.format)
            if confirmation.yes { NoticePrinter.print(skipped: last.skipped - notices.calledAgain, by: request.action) }
            if confirmation.yes { await BulkHints.warn(after: last, of: request, client) }
            if last.lostRanges != preview?.lostRanges ?? [] { LossNote.note(skipped: last.lostRanges) }
        }
    }

    /// Says what was counted, and asks. Prints the preview unless the operation is to start.
    private func confirms(_ request: BulkRequest, _ preview: BulkPreview) throws -> Bool {
        var preview = preview
        if let limit = request.limit { preview.sample = Array(preview.sample.prefix(limit)) }
        if request.reset == nil { NoticePrinter.print(skipped: preview.leftAlone, by: request.action) }
        LossNote.note(skipped: preview.lostRanges)
        if preview.changeable > 0 || request.purgesDisks, try confirmation.allows(deed(request, preview)) { return true }
        if preview.sample.isEmpty, !request.purgesDisks { Console.note("no jobs to \(request.action.name)") }
        try BulkPrinter.print(preview, output.format)
        return false
    }

    /// Counts what matches.
    private func look(_ request: BulkRequest, _ client: JobboardClient) async throws -> BulkPreview {
        var bar = ProgressBar()
        defer { bar.clear() }
        return try await client.previewBulk(request) { found in
            bar.draw(found.examined, of: found.expected, "\(Figures.grouped(found.matched)) jobs match so far")
        }
    }

    private func deed(_ request: BulkRequest, _ preview: BulkPreview) -> String {
        let count = min(preview.changeable, request.limit ?? .max)
        let left = preview.leftAlone > 0 ? " (\(Figures.grouped(preview.leftAlone)) more match but can't be changed)" : ""
        let end = request.action == .purge ? " permanently" : request.includesDependants ? ", and their dependants" : ""
        let scope = "board \(request.board)" + (request.filter.isEmpty ? "" : " that match '\(request.filter)'")
        let steps =
            switch request.reset {
            case .keepSteps?: " with their steps"
            case .fromStep(let name)?: " from step '\(name)'"
            case .afresh?: " afresh"
            case nil: ""
            }
        let disks = request.purgesDisks ? ", and all its finished jobs on the nodes' disks" : ""
        return "\(request.action.name) \(Figures.grouped(count)) jobs on \(scope)\(steps)\(end)\(disks)\(left)"
    }

    private func end(of operation: BulkOperation, _ client: JobboardClient) async throws -> BulkOperation {
        var bar = ProgressBar()
        defer { bar.clear() }
        return try await JobboardError.reading(after: "bulk operation \(operation.id) was started") {
            try await client.finishedBulk(operation.id) { now in
                bar.draw(now.examined, of: now.expected, "\(Figures.grouped(now.changed)) jobs changed")
            }
        }
    }
}

extension BulkPreview {
    /// The skipped jobs that no restored caller brings back. If a warning allows for that, only the refusals are certain.
    fileprivate var leftAlone: Int {
        notices.warnings.contains { $0.kind == BulkNotice.compensated || $0.kind == BulkNotice.calledAgain }
            ? notices.refusals.total : skipped
    }
}

extension ProgressBar {
    /// The estimate leaves out the archive, so the total may be unknown.
    fileprivate mutating func draw(_ examined: Int, of expected: Int, _ remark: String) {
        if examined < expected { draw(done: UInt64(examined), of: UInt64(expected), remark) } else { draw(remark) }
    }
}

/// A number of jobs in a second, such as `50` or `50/s`.
struct BulkRate: ExpressibleByArgument {
    let perSecond: Int

    init?(argument: String) {
        let number = argument.hasSuffix("/s") ? argument.dropLast(2) : argument[...]
        guard let perSecond = Int(number), BoardLimits().bulkRate.contains(UInt32(clamping: perSecond)) else { return nil }
        self.perSecond = perSecond
    }
}
