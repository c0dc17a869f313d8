import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import Logging
import WireFormat

/// Changes the jobs that standard input names, as they arrive: lines of ids, or the JSON of a list.
struct PipedJobs: Sendable {
    /// Changes one job on a board.
    typealias Change = @Sendable (JobboardClient, JobID, String) async throws -> Job

    private struct Target: Sendable {
        let id: JobID
        let board: String?
    }

    private static let atOnce = 64

    private let client: JobboardClient
    private let change: Change

    static func run(
        _ cluster: ClusterOptions, board: String, key: String?, format: OutputFormat, change: @escaping Change
    ) async throws {
        guard key == nil else { throw CommandFailure.usage("--idempotency-key names one request, so it can't be used with -") }
        try await cluster.withClient(board: board) { (client: JobboardClient) async throws -> Void in
            var printer = JobPrinter(format, isList: true)
            var failure: (any Error)?
            do {
                try await PipedJobs(client: client, change: change).changeAll(&printer)
            } catch {
                failure = error
            }
            try printer.finish()
            if let failure { throw failure }
        }
    }

    private func changeAll(_ printer: inout JobPrinter) async throws {
        var file = try LineFile("-")
        var splitter = JSONSplitter()
        var count = 0
        var failed = 0
        var isAtEnd = false
        var status = ExitStatus.ok
        while !isAtEnd {
            let piece: [UInt8]? = try await file.nextPiece()
            isAtEnd = piece == nil
            var records: [FileRecord] = try splitter.add(piece ?? [])
            if isAtEnd { records += splitter.finish() }
            var targets: [Target] = []
            records.removeAll { Self.isFiller($0) }
            for record in records {
                guard let target = Self.target(in: record.text) else { break }
                targets.append(target)
            }
            for start in stride(from: 0, to: targets.count, by: Self.atOnce) {
                let batch = Array(targets[start..<min(start + Self.atOnce, targets.count)])
                let results = await outcomes(of: batch)
                var fatal: CommandFailure?
                // The search that feeds the pipe may have its progress on this line.
                if Console.isErrorTerminal { Console.noteRaw("\r\u{1B}[K") }
                for (target, result) in zip(batch, results) {
                    count += 1
                    switch result {
                    case .success(let job): try printer.add(job)
                    case .failure(let failure):
                        Console.report("job \(target.id): \(failure.line)", .error)
                        failed += 1
                        if status == .ok { status = failure.status }
                        if failure.status == .unavailable || failure.status == .outcomeUnknown { fatal = failure }
                    }
                }
                try printer.flush()
                // Each further batch would wait for its timeout.
                if let fatal { throw CommandFailure(fatal.status, code: fatal.code, "stopped after \(count) jobs of the input") }
            }
            guard targets.count == records.count else {
                let line = records[targets.count].line
                throw CommandFailure.usage("line \(line): expected a job's whole id, or JSON with its \"uuid\"; use 'list -o id'")
            }
        }
        if count == 0 { Console.note("no jobs on standard input; nothing was changed") }
        if failed > 0 { throw CommandFailure(status, code: "", "\(failed) of \(count) jobs were not changed") }
    }

    /// In the order of the batch.
    private func outcomes(of batch: [Target]) async -> [Result<Job, CommandFailure>] {
        var tasks: [Task<Job, any Error>] = []
        for target in batch { tasks.append(Task { try await self.apply(to: target) }) }
        var results: [Result<Job, CommandFailure>] = []
        for task in tasks {
            let result = await task.result
            results.append(result.mapError { CommandFailure($0) })
        }
        return results
    }

    /// An id alone doesn't say which board was listed, so the job is looked for on the others, unless `--board` names one.
    private func apply(to target: Target) async throws -> Job {
        do {
            return try await change(client, target.id, target.board ?? client.board)
        } catch let error as JobboardError where error.code == .notFound || error.code == .forbidden {
            guard target.board == nil, !BoardOptions.isTyped, let found = try? await client.findJob(target.id),
                found.board != client.board
            else { throw error }
            return try await change(client, target.id, found.board)
        }
    }

    /// A spreadsheet's only filled cell in a row, without its quotes and the empty cells around it.
    private static func cell(in text: [UInt8]) -> String {
        let isPadding: (UInt8) -> Bool = { $0 <= 0x20 || "\",;".utf8.contains($0) }
        return String(decoding: text.drop(while: isPadding).reversed().drop(while: isPadding).reversed(), as: UTF8.self)
    }

    /// An empty row, or the title of a column of ids.
    private static func isFiller(_ record: FileRecord) -> Bool {
        record.text.first != UInt8(ascii: "{") && ["", "id", "uuid"].contains(cell(in: record.text).lowercased())
    }

    private static func target(in text: [UInt8]) -> Target? {
        guard text.first == UInt8(ascii: "{") else {
            return JobID(spelled: cell(in: text)).map { Target(id: $0, board: nil) }
        }
        guard (try? JSONReader.read(text, deepest: JSONSyntax.maxEnclosingDepth)) != nil, let members = JSONMember.all(in: text)
        else { return nil }
        func string(_ key: String) -> String? {
            let value: [UInt8]? = members.first(where: { $0.name.elementsEqual(key.utf8) })?.value
            guard let value, value.first == UInt8(ascii: "\"") else { return nil }
            return String(decoding: value.dropFirst().dropLast(), as: UTF8.self)
        }
        guard let uuid = string("uuid"), let id = JobID(spelled: uuid) else { return nil }
        return Target(id: id, board: string("board"))
    }
}
