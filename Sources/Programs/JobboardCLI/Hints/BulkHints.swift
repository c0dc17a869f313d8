import BoardRules
import CommandSupport
import Jobboard

/// Names the command that takes the matching jobs, if they are in a state that a bulk operation leaves alone.
enum BulkHints {
    /// The end of the error for a purge of unclaimed jobs; else empty.
    static func afterRefusal(of request: BulkRequest) -> String {
        guard request.action == .purge, request.filter.states == [.unclaimed] else { return "" }
        return "; to delete them, and the matching jobs in the trash: \(trashAndPurge(request))"
    }

    /// An operation that is still running is known to change nothing only if it has nothing to look at.
    static func warn(after operation: BulkOperation, of request: BulkRequest, _ client: JobboardClient) async {
        let isIdle = operation.changed == 0 && (operation.state == .done || operation.expected == 0)
        await warn(of: request, changesNothing: isIdle, client)
    }

    /// If a delay ends after a job expires. Only on a terminal is it worth a request, if there is no preview.
    static func warnOfExpiry(before request: BulkRequest, _ preview: BulkPreview?, _ client: JobboardClient) async {
        guard case .set(let changes) = request.action, let start = changes.notBefore, start > .now else { return }
        var seen: [Job] = Array((preview?.sample ?? []).prefix(request.limit ?? .max))
        if Console.isErrorTerminal, request.limit == nil { seen += await jobs(.unclaimed, request, client) }
        guard let job = seen.first(where: { $0.state == .unclaimed && $0.expiresOn ?? start < start }) else { return }
        Console.warn(
            "jobs that expire before this delay ends will never run, such as \(job.id); choose a shorter one, or end it "
                + "afterwards: \(job.command("set", "--now"))")
    }

    static func warn(of request: BulkRequest, changesNothing: Bool, _ client: JobboardClient) async {
        // Emptying the trash is routine in a script.
        guard changesNothing || request.action == .purge && Console.isErrorTerminal else { return }
        // A filter that names a state is meant so.
        guard request.filter.states.isEmpty else { return }
        switch request.action {
        case .purge:
            guard await !jobs(.unclaimed, request, client).isEmpty else { return }
            Console.warn("'purge' takes only trashed jobs, so unclaimed ones stay; to delete those: \(trashAndPurge(request))")
        case .trash:
            guard await !jobs(.claimed, request, client).isEmpty else { return }
            Console.warn("'trash' leaves claimed jobs running; to stop those: \(command(["cancel-jobs"], request))")
        case .restore, .retry:
            // An empty trash is routine, and cron mails any output.
            guard Console.isErrorTerminal else { return }
            let waiting = await jobs(.unclaimed, request, client)
            guard waiting.contains(where: { $0.isStillDelayed || request.action == .restore && $0.awaitsNextAttempt }) else {
                return
            }
            Console.warn("'\(request.action.name)' leaves delays alone; to end those: \(command(["set", "--now"], request))")
        case .set, .cancel:
            return
        }
    }

    /// Only a restore with a reset can overtake an `on_trash` job. This looks at the first 1,000 jobs, and names up to 10.
    static func warnOfHooks(before request: BulkRequest, _ client: JobboardClient) async {
        guard request.reset != nil else { return }
        var left = 10
        for job in await jobs(.trashed, request, client) {
            guard let text = await JobHints.unfinishedHook(of: job, client) else { continue }
            guard left > 0 else { return Console.warn("more jobs have an on_trash job that has not finished") }
            Console.warn("job \(job.id): \(text)")
            left -= 1
        }
    }

    /// The first matching jobs in this state.
    private static func jobs(_ state: JobState, _ request: BulkRequest, _ client: JobboardClient) async -> [Job] {
        let filter = JobFilter(request.filter.terms + [.state([state])])
        let query = JobsQuery(board: request.board, filter: filter, limit: 1000)
        let page = try? await client.page(of: query, timeout: .seconds(2))
        return page?.jobs ?? []
    }

    private static func trashAndPurge(_ request: BulkRequest) -> String {
        "\(command(["trash", "--wait"], request)) && \(command(["purge"], request))"
    }

    /// For the same jobs in any state. It has no `--yes`, so it asks first.
    private static func command(_ words: [String], _ request: BulkRequest) -> String {
        let filter = JobFilter(request.filter.terms.filter { $0.field != .state })
        var all: [String] = ["bulk"] + words
        all.append(filter.isEmpty ? "--all" : "\(filter)")
        if let limit = request.limit { all += ["--limit", "\(limit)"] }
        return Suggestion.command(all, board: request.board)
    }
}
