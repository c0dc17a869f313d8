import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// Posts the jobs of a file in batches, in their order. It stops at the first one that is refused, unless refused ones are to be
/// set aside.
struct JobFilePosting {
    private typealias Item = JobFileReader.Item

    /// A batch ends at this many bytes of text, well below the limit of a post.
    private static let batchBytes = 1 << 20
    /// Attempts to post one batch. Each may take as long as the client's timeout.
    private static let tries = 6
    private static let pause: Duration = .milliseconds(500)

    /// What became of a batch.
    private struct Posted: Sendable {
        var answers: [PostedJob] = []
        var losses: [FiledJob.Loss] = []
        var refusals: [(item: Item, reason: String)] = []
        /// Why the batch was not finished, and the first job that was not posted.
        var stop: (error: JobboardError, item: Item)?
    }

    let path: String
    let batchSize: Int
    /// Posts jobs, all or none. The board is the one that the file names.
    let send: @Sendable ([NewJob], _ board: String?) async throws -> [PostedJob]
    /// The file for refused jobs; nil to stop at the first one.
    let refused: RefusedLines?
    /// Prints the posted jobs; nil to print none.
    let printer: JobPrinter?
    var encoding = TextDecoder.Encoding.utf8
    var rules = RowRules()
    /// The number of jobs at the start of the file that are skipped.
    var skipped = 0
    /// Trashes a posted job, with a reason. If it is set, trashed jobs stay trashed and complete ones are left out.
    var trash: (@Sendable (Job, String?) async throws -> Void)?
    /// Why the caller may not trash jobs. Known in advance, or trashed jobs would be posted and stay claimable.
    var trashRefusal: JobboardError?
    /// Set together with `trash`.
    var workflows: ListedWorkflows?

    func run() async throws {
        var reader = try JobFileReader(path, encoding: encoding, rules: rules, skipsBad: refused != nil)
        reader.sortsListings = trash != nil
        var (tally, printer) = (PostingTally(path: path, refused: refused, done: skipped), printer)
        do {
            if let workflows { try await reader.review(workflows.prepare) }
            try await post(&reader, &tally, &printer)
        } catch {
            tally.bar.clear()
            try printer?.finish()
            throw tally.explained(CommandFailure(error), hasLinePerJob: reader.hasLinePerJob, name: rules.name)
        }
        tally.bar.clear()
        try printer?.finish()
        try tally.finish(notes: reader.rules.notes(table: reader.table))
    }

    /// Reads the next batch while one is being posted.
    private func post(_ reader: inout JobFileReader, _ tally: inout PostingTally, _ printer: inout JobPrinter?) async throws {
        var batch = try await nextBatch(&reader)
        while let last = batch.last {
            // If reading fails, report that only after the jobs read before were posted.
            let next: Result<[Item], any Error>
            let current = batch
            async let posting = post(current)
            do { next = .success(try await nextBatch(&reader)) } catch { next = .failure(error) }
            let posted = try await posting
            tally.add(posted.answers, posted.losses)
            tally.done = posted.stop?.item.index ?? last.index + 1
            tally.nextLine = posted.stop?.item.line ?? last.line + 1 + last.text.count { $0 == 0x0a }
            if printer != nil { tally.bar.clear() }
            for answer in posted.answers { try printer?.add(answer.job, duplicate: answer.duplicate) }
            for (item, reason) in posted.refusals { try tally.setAside(item, because: reason, header: reader.table?.header.text) }
            if let stop = posted.stop { throw stop.error }
            tally.show(reader.file.consumed, of: reader.file.size)
            batch = try next.get()
        }
    }

    /// Empty at the end of the file. Throws at a text that is not a job, unless those are to be set aside.
    private func nextBatch(_ reader: inout JobFileReader) async throws(CommandFailure) -> [Item] {
        var (batch, bytes) = ([Item](), 0)
        do {
            while batch.count < batchSize, bytes < Self.batchBytes, let item = try await reader.next() {
                guard item.index >= skipped else { continue }
                if refused == nil, case .failure(let error) = item.job {
                    throw CommandFailure(.usage, code: error.code.rawValue, "line \(item.line): \(error.message)")
                }
                batch.append(item)
                bytes += item.text.count
            }
        } catch {
            let failure = CommandFailure(error)
            throw CommandFailure(failure.status, code: failure.code, "\(PostingTally.name(of: path)), \(failure.message)")
        }
        return batch
    }

    /// A post is for one board, so each run of jobs with the same board is a post of its own.
    private func post(_ batch: [Item]) async throws -> Posted {
        var (posted, run) = (Posted(), [(item: Item, filed: FiledJob)]())
        for item in batch {
            switch item.job {
            case .failure(let error): posted.refusals.append((item, "\(error)"))
            case .success(let filed) where filed.state == .complete && trash != nil: posted.losses.append(.result)
            case .success(let filed):
                // A job with steps gets them, and goes to the trash, before its `on_trash` job is posted.
                if let last = run.last,
                    last.filed.board != filed.board || workflows != nil && (last.filed.steps ?? filed.steps) != nil
                {
                    try await post(run[...], &posted)
                    run = []
                }
                run.append((item, filed))
            }
        }
        try await post(run[...], &posted)
        let end = posted.stop?.item.index ?? .max
        posted.refusals = posted.refusals.filter { $0.item.index < end }.sorted { $0.item.index < $1.item.index }
        return posted
    }

    /// Posts all of these jobs at once. If they are refused and refused ones are to be set aside, posts each half on its own,
    /// down to single jobs.
    private func post(_ jobs: ArraySlice<(item: Item, filed: FiledJob)>, _ posted: inout Posted) async throws {
        guard posted.stop == nil, let first = jobs.first, let last = jobs.last?.item else { return }
        do {
            if let trashRefusal, jobs.contains(where: { $0.filed.state == .trashed }) { throw trashRefusal }
            var posts = jobs.map(\.filed)
            if trash != nil {
                // Also those that `ListedWorkflows` has not seen, since the file begins with other jobs.
                for (offset, filed) in posts.enumerated() where filed.state == .trashed {
                    posts[offset].job.disarmHook(posted: filed.hookJob)
                }
            }
            let answers = try await repeating { try await send(posts.map(\.job), first.filed.board) }
            // Dependants first, so that each keeps its own reason for being in the trash.
            for ((_, filed), answer) in zip(jobs, answers).reversed() {
                posted.losses += filed.losses
                if let board = filed.board, board != answer.job.board { posted.losses.append(.board) }
                if filed.state != nil, answer.job.id != filed.job.id { posted.losses.append(.conflict) }
                if filed.state == nil, answer.job.state == .trashed { posted.losses.append(.trashed) }
                if let workflows, filed.steps != nil, !filed.losses.contains(.steps), answer.job.id == filed.job.id {
                    try await repeating { try await workflows.write(filed, board: answer.job.board) }
                    continue
                }
                guard filed.state == .trashed || filed.state == .complete else { continue }
                if trash == nil { posted.losses.append(.end) }
                // A duplicate with another id is the job that holds the key.
                guard let trash, answer.job.state == .unclaimed, answer.job.id == filed.job.id else { continue }
                try await repeating { try await trash(answer.job, filed.lastFailure) }
            }
            posted.answers += answers
        } catch var error as JobboardError {
            guard refused != nil, Self.isRefusal(error) else {
                var which = first.item.line == last.line ? "line \(last.line)" : "lines \(first.item.line) to \(last.line)"
                if let (number, message) = error.refusedJob, (1...jobs.count).contains(number) {
                    which = "line \(jobs[jobs.startIndex + number - 1].item.line)"
                    error.message = message
                }
                error.message = "\(PostingTally.name(of: path)), \(which): \(error.message)"
                posted.stop = (error, first.item)
                return
            }
            guard jobs.count > 1 else { return posted.refusals.append((first.item, "\(error)")) }
            let middle = jobs.startIndex + jobs.count / 2
            try await post(jobs[..<middle], &posted)
            try await post(jobs[middle...], &posted)
        }
    }

    /// Tries again after errors that may be temporary.
    private func repeating<Answer>(_ request: () async throws -> Answer) async throws -> Answer {
        var attempt = 1
        var isInDoubt = false
        while true {
            do {
                return try await request()
            } catch let error as JobboardError {
                if error.outcome == .unknown { isInDoubt = true }
                guard attempt < Self.tries, Self.isTransient(error), (try? await Task.sleep(for: Self.pause)) != nil else {
                    // That the last attempt was not applied says nothing about an earlier one.
                    var failure = error
                    if isInDoubt, !Self.isRefusal(error) { failure.outcome = .unknown }
                    throw failure
                }
            }
            attempt += 1
        }
    }

    private static func isTransient(_ error: JobboardError) -> Bool {
        [.unavailable, .overloaded, .sessionExpired].contains(error.code)
    }

    /// The jobs themselves are refused, so it is useless to try again.
    private static func isRefusal(_ error: JobboardError) -> Bool {
        [.invalidArgument, .tooLarge, .duplicate, .unsupported, .notFound].contains(error.code)
    }
}
