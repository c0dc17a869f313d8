import BoardRules
import CommandSupport
import Foundation
import Jobboard
import Synchronization
import Testing

@testable import JobboardCLI

@Suite struct JobFilePostingTests {
    /// Answers each post with the next of its errors; nil accepts the post.
    private final class Answers: Sendable {
        private let errors: Mutex<[JobboardError?]>
        private let posts = Mutex<[String?]>([])

        /// The board of each post.
        var boards: [String?] { posts.withLock { $0 } }

        init(_ errors: [JobboardError?]) {
            self.errors = Mutex(errors)
        }

        func next(on board: String? = nil) throws -> [PostedJob] {
            posts.withLock { $0.append(board) }
            let error = errors.withLock { errors -> JobboardError? in errors.isEmpty ? nil : errors.removeFirst() }
            if let error { throw error }
            return []
        }
    }

    /// Posts the jobs "j1" to "j4" as one batch, and skips refused lines.
    /// - Returns: why that failed, and the refused lines.
    private static func post(answers errors: [JobboardError?]) async throws -> (failure: CommandFailure?, refused: String) {
        let path = FileManager.default.temporaryDirectory.appending(path: "jobboard-jobs-\(UUID())").path
        let lines = (1...4).map { "{\"name\":\"j\($0)\"}\n" }
        try Data(lines.joined().utf8).write(to: URL(filePath: path))
        defer { for file in [path, path + ".bad"] { try? FileManager.default.removeItem(atPath: file) } }
        let answers = Answers(errors)
        let refused = try RefusedLines(path: path + ".bad")
        let posting = JobFilePosting(
            path: path, batchSize: 4, send: { _, _ in try answers.next() }, refused: refused, printer: nil)
        var failure: CommandFailure?
        do {
            try await posting.run()
        } catch {
            failure = CommandFailure(error)
        }
        return (failure, try String(contentsOfFile: refused.path, encoding: .utf8))
    }

    @Test func `a batch that is posted in part is continued after that part`() async throws {
        let invalid = JobboardError(.invalidArgument, "no")
        let full = JobboardError(.readOnly, "full")
        // Lines 1 to 4, 1 to 2, 1, 2, and 3 to 4.
        let result = try await Self.post(answers: [invalid, invalid, nil, invalid, full])
        let failure = try #require(result.failure)
        #expect(failure.status == .unavailable)
        #expect(failure.message.contains("all lines before line 3 are posted; continue from line 3"))
        #expect(result.refused == "{\"name\":\"j2\"}\n")
    }

    @Test(arguments: [false, true])
    func `rows of several boards share a post if one board overrides theirs`(overrides: Bool) async throws {
        let path = FileManager.default.temporaryDirectory.appending(path: "jobboard-jobs-\(UUID())").path
        let lines: [String] = ["a", "b", "a"].map { "{\"name\":\"j\",\"board\":\"\($0)\"}\n" }
        try Data(lines.joined().utf8).write(to: URL(filePath: path))
        defer { try? FileManager.default.removeItem(atPath: path) }
        let answers = Answers([])
        var posting = JobFilePosting(
            path: path, batchSize: 4, send: { _, board in try answers.next(on: board) }, refused: nil, printer: nil)
        posting.overridesBoard = overrides
        try await posting.run()
        let expected: [String?] = overrides ? [nil] : ["a", "b", "a"]
        #expect(answers.boards == expected)
    }

    @Test func `a batch stays in doubt when a later attempt is not applied`() async throws {
        let lost = JobboardError(.unavailable, "no answer", outcome: .unknown)
        let full = JobboardError(.readOnly, "full")
        let result = try await Self.post(answers: [lost, full])
        let failure = try #require(result.failure)
        #expect(failure.status == .outcomeUnknown)
        #expect(failure.message.contains("this may post lines without a uuid twice"))
    }
}
