import ArgumentParser
import BoardRules
import CommandSupport
import Glibc
import Jobboard

/// `jobboard work --check`: replays jobs with a script, to find those that it would hold.
struct DeploymentCheck: Sendable {
    /// The commands that a script may run in a check. `step`, `post`, `signal`, `ask` and `emit` look after themselves.
    private static let allowed: Set<String> = [
        "", "step", "post", "signal", "ask", "emit", "steps", "show", "list", "count", "parents", "dependants", "history",
        "owner", "explain",
        "status", "clock now", "board list", "board show", "group list", "group show", "schedule list", "schedule show",
        "follow", "logs",
    ]

    let handler: CommandHandler
    /// Empty for all.
    let names: [String]
    let concurrency: Int

    /// Ends this process if a script runs it in a check, and it might write.
    static func blockWrites() {
        guard let folder = RunFolder.inherited, folder.isCheck else { return }
        let typed = Array(CommandLine.arguments.dropFirst())
        let words = CommandWords(CommandWords.completed(typed, of: RootCommand.self), of: RootCommand.self).words
        guard !allowed.contains(words.first ?? ""), !allowed.contains(words.joined(separator: " ")) else { return }
        // Reports of progress must not hide the steps after them.
        if words == ["extend"] { exit(ExitStatus.ok.rawValue) }
        let command = Console.printable(words.joined(separator: " "))
        try? folder.add(["it can't be checked, since the script runs 'jobboard \(command)' between steps"], to: .held)
        folder.endScript()
        exit(ExitStatus.suspended.rawValue)
    }

    func run(boards: [String], file: String?, client: JobboardClient) async throws {
        // The findings alone go to standard output, and the scripts' output to standard error.
        let findings = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3)
        dup2(STDERR_FILENO, STDOUT_FILENO)
        var checked = 0
        var held = 0
        try await withThrowingTaskGroup(of: String?.self) { group in
            func collect(_ finding: String?) {
                guard let finding else { return }
                held += 1
                _ = Console.write(Array(finding.utf8), to: findings)
            }
            var jobs = try await ListedJobs(file: file, boards: boards, client: client)
            while let (job, json) = try await jobs.next(named: names) {
                if checked >= concurrency, let finding = try await group.next() { collect(finding) }
                checked += 1
                group.addTask {
                    let reason: String? = try await misfit(of: job, json, client)
                    return reason.map { "\(job.id)\t\(Console.printable(job.name))\t\(Console.printable($0))\n" }
                }
            }
            for try await finding in group { collect(finding) }
        }
        await handler.thread.untilNoneIsLeft()
        let all = PostingTally.count(checked, "job")
        guard held == 0 else { throw CommandFailure.failed("the script doesn't fit \(held) of \(all) with steps") }
        Console.note("checked \(all) with steps; the script would hold none")
    }

    /// - Parameter json: nil for a job that the cluster has just shown, which lacks its children's large results.
    private func misfit(of job: Job, _ json: [UInt8]?, _ client: JobboardClient) async throws -> String? {
        var whole: [UInt8] = json ?? []
        do {
            if json == nil { whole = try await client.withResults(job).printedJSON }
        } catch {
            guard error.code == .notFound else { throw error }
            return error.reason == .forgotten ? "it can't be checked, since \(error.message)" : nil
        }
        let folder = RunFolder.random(for: job, isCheck: true)
        defer { folder.remove() }
        let result = try await handler.run(job, worker: "check", jobFile: try folder.save(whole), in: folder)
        var reason = folder.reasonToHold(after: result)
        if reason == nil, !result.isSuccess, !folder.hasEnding || !folder.lines(of: .broken).isEmpty {
            reason = Console.printable(
                "it can't be checked, since the script failed with \(result.failure(limit: handler.limit))")
        }
        guard reason == nil, result.isSuccess, !folder.hasEnding else { return reason }
        let run = ScriptRun(client: client, board: job.board, id: job.id, who: "check", fence: 0, folder: folder)
        return try await run.prepareToConsume(claimed: job)
    }
}

/// The unfinished jobs that have steps, of boards or of a listing in a file, the latter with their JSON.
private struct ListedJobs {
    private let client: JobboardClient
    private var records: ArraySlice<FileRecord> = []
    private var links: ArraySlice<(id: JobID, board: String, name: String)> = []

    init(file: String?, boards: [String], client: JobboardClient) async throws {
        self.client = client
        guard let file else {
            for board in boards {
                for try await job in client.jobs(states: [.unclaimed, .claimed], board: board)
                where job.omittedSteps > 0 || Self.needsCheck(job) {
                    links.append((job.id, board, job.name))
                }
            }
            return
        }
        var input = try LineFile(file)
        var splitter = JSONSplitter()
        while let piece = try await input.nextPiece() { records += try splitter.add(piece) }
        records += splitter.finish()
    }

    mutating func next(named names: [String]) async throws -> (Job, [UInt8]?)? {
        while let record = records.popFirst() {
            let job: Job
            do { job = try Job(listed: record.text) } catch {
                throw CommandFailure.usage("line \(record.line): \(error.message)")
            }
            if names.isEmpty || names.contains(job.name), Self.needsCheck(job) { return (job, record.text) }
        }
        while let link = links.popFirst() {
            guard names.isEmpty || names.contains(link.name), let job = try await client.jobIfKnown(link.id, board: link.board),
                Self.needsCheck(job)
            else { continue }
            return (job, nil)
        }
        return nil
    }

    private static func needsCheck(_ job: Job) -> Bool {
        (job.state == .unclaimed || job.state == .claimed) && (!job.steps.isEmpty || ScriptReplay(job, notes: nil).hasSteps)
    }
}
