import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// Posts the jobs of a file in batches, in their order. It stops at the first line that is refused, unless refused lines are to
/// be skipped.
///
/// Each job gets its uuid before the first attempt, so that further attempts can't create a second job.
struct JobFilePosting {
    /// A batch ends at this many bytes of text, well below the limit of a post.
    private static let batchBytes = 1 << 20
    /// Attempts to post one batch. Each may take as long as the client's timeout.
    private static let tries = 6
    private static let pause: Duration = .milliseconds(500)
    /// At most this many refused lines are reported individually.
    private static let maxListedRefusals = 10

    private struct Line: Sendable {
        var number: Int
        var text: [UInt8]
        var job: NewJob
    }

    private struct Batch: Sendable {
        var lines: [Line] = []
        /// The first line of this batch and that of the next one, counted from 1.
        var start: Int
        var next: Int
        /// The number of bytes of the file up to the end of the batch.
        var end: UInt64 = 0
    }

    /// A line that can't be posted, and why.
    private struct Refusal: Sendable {
        var number: Int
        var text: [UInt8]
        var reason: String
    }

    private struct Posted: Sendable {
        var answers: [PostedJob] = []
        var refusals: [Refusal] = []
        /// Why the batch was not finished, and the first line that was not posted. Lines before it may have been, if the batch
        /// was halved.
        var stop: (error: JobboardError, line: Int)?
    }

    private struct Tally {
        var posted = 0
        var duplicates = 0
        var refused = 0
        var end: UInt64 = 0
        /// The first line that was not processed yet.
        var nextLine = 1
        let start = ContinuousClock.now

        mutating func add(_ posted: Posted) {
            let duplicates = posted.answers.count(where: \.duplicate)
            self.posted += posted.answers.count - duplicates
            self.duplicates += duplicates
        }

        var rate: String {
            Figures.grouped(Int(Double(posted + duplicates) / max(0.001, (ContinuousClock.now - start).inSeconds))) + "/s"
        }

        var summary: String {
            let seconds = Figures.fixed((ContinuousClock.now - start).inSeconds, 1)
            return "posted \(Figures.grouped(posted)) jobs (\(Figures.grouped(duplicates)) duplicates) in \(seconds) s, \(rate)"
        }
    }

    let path: String
    let batchSize: Int
    /// Posts jobs, all or none.
    let send: @Sendable ([NewJob]) async throws -> [PostedJob]
    /// The file for refused lines; nil to stop at the first one.
    let refused: RefusedLines?
    /// Prints the posted jobs; nil to print none.
    let printer: JobPrinter?

    func run() async throws {
        var (tally, bar, printer) = (Tally(), ProgressBar(), printer)
        do {
            try await post(&tally, &bar, &printer)
        } catch {
            bar.clear()
            try printer?.finish()
            let failure = CommandFailure(error)
            throw CommandFailure(failure.status, code: failure.code, "\(failure.message); \(advice(failure, tally))")
        }
        bar.clear()
        try printer?.finish()
        Console.note(tally.summary)
        guard tally.refused > 0, let refused else { return }
        let count = Figures.grouped(tally.refused)
        throw CommandFailure(.refused, code: "refused", "\(count) lines were refused; they are in \(refused.path)")
    }

    /// Tells the user how to continue after the lines that were posted.
    private func advice(_ failure: CommandFailure, _ tally: Tally) -> String {
        let line = tally.nextLine
        let done = line == 1 ? "nothing was posted" : "all lines before line \(line) are posted"
        let how = line == 1 || path == "-" ? "" : ": tail -n +\(line) \(path) | jobboard post --from - (with the same options)"
        let aside =
            refused == nil && [.usage, .refused].contains(failure.status)
            ? "; --skip-bad FILE writes refused lines to a file and continues" : ""
        // Posted again, a line without a uuid would make a second job.
        let doubt = failure.status == .outcomeUnknown ? "; this may post lines without a uuid twice" : ""
        return "\(done); continue from line \(line)\(how)\(aside)\(doubt)"
    }

    /// Reads the next batch while one is being posted.
    private func post(_ tally: inout Tally, _ bar: inout ProgressBar, _ printer: inout JobPrinter?) async throws {
        var file = try LineFile(path)
        let size = file.size
        var refusals: [Refusal] = []
        var batch = try await nextBatch(&file, from: 1, &refusals)
        while true {
            // If reading fails, report that only after the lines read before were posted.
            var next: Result<Batch, any Error>
            let current = batch
            async let posting = post(current)
            do {
                next = .success(try await nextBatch(&file, from: batch.next, &refusals))
            } catch {
                next = .failure(error)
            }
            let posted = try await posting
            tally.add(posted)
            let nextLine = posted.stop?.line ?? batch.next
            tally.nextLine = nextLine
            tally.end = batch.end
            if printer != nil { bar.clear() }
            for answer in posted.answers { try printer?.add(answer.job, duplicate: answer.duplicate) }
            let due = (posted.refusals + refusals).filter { $0.number < nextLine }.sorted { $0.number < $1.number }
            refusals.removeAll { $0.number < nextLine }
            for refusal in due { try put(refusal, &tally, &bar) }
            if let stop = posted.stop { throw stop.error }
            show(tally, size, &bar)
            batch = try next.get()
            if batch.next == batch.start { return }
        }
    }

    private func put(_ refusal: Refusal, _ tally: inout Tally, _ bar: inout ProgressBar) throws(CommandFailure) {
        guard let refused else { return }
        try refused.add(refusal.text)
        tally.refused += 1
        guard tally.refused <= Self.maxListedRefusals else { return }
        bar.clear()
        Console.note("jobboard: " + Console.printable("\(path), line \(refusal.number): \(refusal.reason)"))
        if tally.refused == Self.maxListedRefusals { Console.note("jobboard: further refused lines are not listed") }
    }

    private func show(_ tally: Tally, _ size: UInt64?, _ bar: inout ProgressBar) {
        let remark = "\(Figures.grouped(tally.posted)) posted, \(tally.rate)"
        if let size { bar.draw(done: tally.end, of: size, remark) } else { bar.draw(remark) }
    }

    /// Reads the next jobs of the file; at its end, `next` of the batch equals `start`. A line that is not a job is added to
    /// `refusals` if refused lines are to be skipped; otherwise this throws.
    private func nextBatch(
        _ file: inout LineFile, from start: Int, _ refusals: inout [Refusal]
    ) async throws(CommandFailure) -> Batch {
        var batch = Batch(start: start, next: start)
        var bytes = 0
        while batch.lines.count < batchSize, bytes < Self.batchBytes {
            let number = batch.next
            do throws(CommandFailure) {
                guard let text = try await file.next() else { break }
                batch.next += 1
                bytes += text.count
                guard !text.allSatisfy(Self.isSpace) else { continue }
                do throws(JobboardError) {
                    batch.lines.append(Line(number: number, text: text, job: try NewJobJSON.read(text, otherwise: .random())))
                } catch {
                    guard refused != nil else { throw CommandFailure(.usage, code: error.code.rawValue, error.message) }
                    refusals.append(Refusal(number: number, text: text, reason: "\(error)"))
                }
            } catch {
                throw CommandFailure(error.status, code: error.code, "\(path), line \(number): \(error.message)")
            }
        }
        batch.end = file.consumed
        return batch
    }

    private static func isSpace(_ byte: UInt8) -> Bool {
        byte == 0x20 || byte == 0x09 || byte == 0x0d
    }

    private func post(_ batch: Batch) async throws -> Posted {
        var posted = Posted()
        try await post(batch.lines[...], &posted)
        return posted
    }

    /// Posts all of these lines at once. If they are refused and refused lines are to be skipped, posts each half on its own,
    /// down to single lines.
    private func post(_ lines: ArraySlice<Line>, _ posted: inout Posted) async throws {
        guard posted.stop == nil, let first = lines.first, let last = lines.last else { return }
        do {
            posted.answers += try await tryToPost(lines.map(\.job))
        } catch let error as JobboardError {
            guard refused != nil, Self.isRefusal(error) else {
                var error = error
                let which = lines.count == 1 ? "line \(first.number)" : "lines \(first.number) to \(last.number)"
                error.message = "\(path), \(which): \(error.message)"
                posted.stop = (error: error, line: first.number)
                return
            }
            guard lines.count > 1 else {
                return posted.refusals.append(Refusal(number: first.number, text: first.text, reason: "\(error)"))
            }
            let middle = lines.startIndex + lines.count / 2
            try await post(lines[..<middle], &posted)
            try await post(lines[middle...], &posted)
        }
    }

    /// Posts jobs, and tries again after errors that may be temporary.
    private func tryToPost(_ jobs: [NewJob]) async throws -> [PostedJob] {
        var attempt = 1
        var isInDoubt = false
        while true {
            do {
                return try await send(jobs)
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
        [.invalidArgument, .tooLarge, .duplicate].contains(error.code)
    }
}
