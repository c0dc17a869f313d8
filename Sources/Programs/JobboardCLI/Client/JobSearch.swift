import BoardRules
import CommandSupport
import Jobboard

/// A listing with conditions about details, which may take minutes: it shows matches and progress as it goes.
struct JobSearch: Sendable {
    let client: JobboardClient
    let query: JobsQuery
    let consistency: ReadConsistency
    let boards: [String]
    var most = Int.max
    var withSteps = false
    var showsBoards: Bool = false

    /// Prints the matches, unless `format` is nil, and returns their number. After a signal, what was printed is valid.
    func run(printing format: OutputFormat?) async throws -> Int {
        let count: Int? = try await Interruption.cancelling { try await self.scan(format) }
        guard let count else { throw CancellationError() }
        return count
    }

    private func scan(_ format: OutputFormat?) async throws -> Int {
        var printer: JobPrinter? = format.map { JobPrinter($0, isList: true, showsBoards: showsBoards) }
        var bar = ProgressBar()
        var count = 0
        var scanned = 0
        var unreadable = 0
        var lost: [LostRange] = []
        var failure: (any Error)?
        do {
            for board in boards where count < most {
                var next = query
                next.board = board
                repeat {
                    let page = try await client.page(of: next, consistency: consistency)
                    var jobs: [Job] = Array(page.jobs.prefix(most - count))
                    if withSteps, !jobs.isEmpty { jobs = try await client.withSteps(jobs) }
                    if !jobs.isEmpty, format != nil { bar.clear() }
                    for job in jobs { try printer?.add(job, isRead: true) }
                    try printer?.flush()
                    count += jobs.count
                    scanned += page.scanned ?? 0
                    unreadable += page.unreadable
                    lost.merge(page.lostRanges)
                    bar.draw("\(Figures.grouped(scanned)) jobs scanned, \(Figures.grouped(count)) found")
                    next.cursor = page.cursor
                } while next.cursor != nil && count < most
            }
        } catch {
            failure = error
        }
        bar.clear()
        if failure == nil || count > 0 || Task.isCancelled { try printer?.finish() }
        LossNote.note(skipped: lost, asJSON: format == .json || format == .jsonl)
        if unreadable > 0 {
            let hasComplete = query.filter.states.contains(.complete) && !query.isStored
            let causes = "they are pickled or compressed Celery messages, or no reachable node has them"
            let advice = hasComplete ? "search complete jobs with 'jobboard list --stored'" : causes
            Console.warn("the details of \(Figures.grouped(unreadable)) jobs could not be read; \(advice)")
        }
        if let failure { throw failure }
        if count == 0, format != nil, Console.isErrorTerminal {
            var others = ""
            if query.filter.states.isEmpty, !query.isStored {
                others += "; to search the trash: " + Suggestion.retyped { $0.insert("--state=trashed", at: 1) }
                others += "; or complete jobs: " + Suggestion.retyped { $0.insert("--stored", at: 1) }
            }
            Console.note("none of \(Figures.grouped(scanned)) jobs matches\(others)")
        }
        return count
    }
}
