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
        var remarks: [String] = []
        var conflicts = 0
        var dropped: [(item: Item, holder: Job)] = []
        var refusals: [(item: Item, reason: String)] = []
        /// Why the batch was not finished, and the first job that was not posted.
        var stop: (error: JobboardError, item: Item)?
    }

    let path: String
    let batchSize: Int
    /// Posts jobs, all or none. The board is the one that the file names; nil for the client's.
    let send: @Sendable ([NewJob], _ board: String?) async throws -> [PostedJob]
    /// The file for refused jobs; nil to stop at the first one.
    let refused: RefusedLines?
    /// Prints the posted jobs; nil to print none.
    let printer: JobPrinter?
    var encoding = TextDecoder.Encoding.utf8
    var rules = RowRules()
    /// The number of jobs at the start of the file that are skipped.
    var skipped = 0
    /// Copies the jobs that have a state.
    var listing: ListingCopy?
    /// All jobs go to the client's board.
    var overridesBoard = false

    func run() async throws {
        var reader = try JobFileReader(path, encoding: encoding, rules: rules, skipsBad: refused != nil)
        reader.gathersListings = listing != nil
        var tally = PostingTally(path: path, refused: refused, done: skipped)
        var printer = printer
        do {
            try await post(&reader, &tally, &printer)
        } catch {
            tally.bar.clear()
            try printer?.finish()
            if let interruption = error as? ListingCopy.Interruption { throw interruption.failure }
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
            tally.add(posted.answers, posted.remarks)
            tally.conflicts += posted.conflicts
            for (item, holder) in posted.dropped { tally.drop(item, for: holder) }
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
        var batch = [Item]()
        var bytes = 0
        var hasListing = false
        do {
            while reader.isInListing || batch.count < batchSize && bytes < Self.batchBytes {
                guard let item = try await reader.next() else { break }
                // A listing that is refused must not leave the jobs before it in doubt.
                if item.isListed, !hasListing, !batch.allSatisfy(\.isBad) {
                    reader.putBack(item)
                    break
                }
                hasListing = hasListing || item.isListed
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

    /// A post is for one board, so each run of jobs with the same board is a post of its own. They go in turn, since no
    /// job may be posted after one that is refused.
    private func post(_ batch: [Item]) async throws -> Posted {
        var posted = Posted()
        var run = [(item: Item, filed: FiledJob)]()
        if let listing, batch.contains(where: \.isListed) {
            let outcome = try await listing.copy(batch.filter(\.isListed).compactMap { try? $0.job.get() })
            posted = Posted(answers: outcome.answers, remarks: outcome.losses, conflicts: outcome.conflicts)
        }
        for item in batch where !item.isListed {
            switch item.job {
            case .failure(let error): posted.refusals.append((item, "\(error)"))
            case .success(let filed):
                if !overridesBoard, let last = run.last, last.filed.board != filed.board {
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
            let board: String? = overridesBoard ? nil : first.filed.board
            let answers = try await repeating { try await send(jobs.map(\.filed.job), board) }
            for ((item, filed), answer) in zip(jobs, answers) {
                posted.remarks += Self.remarks(about: filed, answer.job).map(\.rawValue)
                if answer.duplicate, filed.mayMeetOtherWork, Self.differ(filed.job, answer.job) {
                    posted.dropped.append((item, answer.job))
                }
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

    private static func remarks(about filed: FiledJob, _ job: Job) -> [PostingTally.Remark] {
        (filed.hasIgnoredSchedule ? [.schedule] : []) + (filed.board ?? job.board != job.board ? [.board] : [])
            + (job.state == .trashed ? [.trashed] : [])
    }

    /// As far as the answer shows: that of a complete job has no details.
    private static func differ(_ post: NewJob, _ holder: Job) -> Bool {
        guard !holder.isGone else { return false }
        let isOtherDetails = !holder.details.isEmpty && JSONSyntax.compacted(holder.details) != JSONSyntax.compacted(post.details)
        return holder.name != post.name || isOtherDetails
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
