import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// The jobs that `restore`, `purge`, `trash` and `set` are about: one by its `ID`, or all that match `--where FILTER`.
struct JobSelection: ParsableArguments {
    @Argument(help: ArgumentHelp("The job's uuid. For restore and set, - reads jobs from standard input.", valueName: "id"))
    var id: JobArgument?

    var job: JobID? { id?.id }

    @Option(
        name: .customLong("where"),
        help: ArgumentHelp(
            "Select all matching jobs instead of one id, as with 'jobboard bulk'. Asks for confirmation. Required for "
                + "--limit, --rate and --wait.",
            valueName: "filter"))
    var filter: String?

    @OptionGroup var options: BulkOptions

    func validate() throws {
        guard let filter else {
            if id == nil { throw ValidationError("specify a job id, or --where with a filter such as 'name=resize'") }
            if options.limit != nil || options.rate != nil || options.wait {
                throw ValidationError("--limit, --rate and --wait require --where")
            }
            return
        }
        if id != nil { throw ValidationError("a job id and --where can't be used together") }
        // An empty shell variable in place of the filter must not stand for everything.
        if filter.allSatisfy(\.isWhitespace) { throw ValidationError("--where requires a filter such as 'name=resize'") }
    }

    /// For the commands that keep no reason when they change one job.
    func refuseReasonForOneJob() throws {
        if id != nil, options.reason != nil { throw ValidationError("--reason requires --where") }
    }

    /// The bulk operation that is asked for; nil if the command is about one job.
    func request(_ action: BulkAction) throws(JobboardError) -> BulkRequest? {
        guard let filter else { return nil }
        return try options.request(action, on: JobFilter(filter))
    }

    /// Does `change` to each job on standard input.
    func runPiped(_ action: BulkAction, change: @escaping PipedJobs.Change) async throws {
        let isDryRun = options.confirmation.dryRun
        let verb = action.name
        let board = options.board.board
        let key = options.idempotency.key
        try await PipedJobs.run(options.cluster, board: board, key: key, format: options.output.format) { client, id, board in
            guard isDryRun else { return try await change(client, id, board) }
            let found = try await client.job(id, board: board)
            Console.note(Console.printable("would \(verb) job \(found.id) (\(found.name), \(found.state.name))"))
            return found
        }
    }

    /// Begins the bulk operation, or does `change` to the one job. Of single jobs, only a purge asks first.
    func run(
        _ action: BulkAction, withDependants: Bool = false, reset: StepReset? = nil,
        change: (JobboardClient, JobID) async throws -> Job
    ) async throws {
        if let request = try request(action) {
            return try await options.run(request, withDependants: withDependants, reset: reset)
        }
        guard let job else { throw CommandFailure.usage("only cancel, restore and set read jobs from standard input") }
        let confirmation = options.confirmation
        let isPurge = action == .purge
        let changed = try await options.cluster.withClient(board: options.board.board, key: options.idempotency.key) { client in
            var warnings: [String] = []
            if isPurge { warnings = await client.warnings(beforePurging: job) }
            if action == .restore { warnings = await client.warnings(beforeRestoring: job, reset ?? .keepSteps) }
            if let hook = await JobHints.warning(beforeRestoring: job, on: client.board, reset, client) { warnings.append(hook) }
            for warning in warnings { Console.warn(warning) }
            if confirmation.dryRun || (isPurge && !confirmation.yes) {
                let found = try await client.job(job)
                if action == .restore, reset == nil, let refusal = JobboardError(restoring: found) { throw refusal }
                let subject = "job \(found.id) (\(found.name), \(found.state.name))"
                let deed = isPurge ? "permanently delete \(subject)" : "\(action.name) \(subject)"
                guard try confirmation.allows(deed) else { return found }
            }
            return try await JobHints.explaining(action, job, as: options.who, client) { try await change(client, job) }
        }
        try JobPrinter.printOne(changed, options.output.format)
    }
}
