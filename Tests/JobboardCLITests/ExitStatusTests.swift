import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import Testing

@testable import JobboardCLI

@Suite struct ExitStatusTests {
    @Test(
        arguments: [
            ("not_found", 3), ("compacted", 3), ("unclaimable", 4), ("duplicate", 4), ("not_owner", 4), ("not_claimed", 4),
            ("stale_fence", 4), ("idempotency_key_reused", 4), ("invalid_argument", 2), ("too_large", 2), ("unavailable", 5),
            ("overloaded", 5),
            ("read_only", 5),
            ("session_expired", 5), ("closed", 5), ("moved", 5), ("unauthorized", 6), ("forbidden", 6), ("internal", 1),
            ("unsupported", 1),
            ("a_code_of_the_future", 1),
        ] as [(String, Int32)])
    func `each code has its exit status`(code: String, status: Int32) {
        let error = JobboardError(.init(rawValue: code), "m")
        #expect(ExitStatus(error).rawValue == status)
        #expect(CommandFailure(error).line == "\(code): m")
    }

    @Test(arguments: ["unavailable", "closed", "session_expired"])
    func `an unknown outcome goes before its reason`(code: String) {
        #expect(ExitStatus(JobboardError(.init(rawValue: code), "m", outcome: .unknown)) == .outcomeUnknown)
    }

    @Test(arguments: [
        ["frob"], ["claim"], ["claim", "--who", "w"], ["claim", "--next", "--who", "w", "--count", "x"],
        ["claim", "00000000-0000-0000-0000-000000000001", "--next", "--who", "w"], ["post"],
        ["post", "--key", "k", "--from", "f"],
        ["post", "n", "--priority", "urgent"], ["post", "n", "--delay", "-1s"], ["work", "--who", "w"],
        ["work", "--who", "w", "--just-consume", "--", "true"], ["serve", "--node", "1"], ["show", "no-uuid"],
        ["count", "--nodes", "a:1", "--config", "f"], ["bench", "--concurrency", "1,0"], ["bench", "--nodes-own", "2"],
        ["demo", "--nodes", "2"], ["signal", "go"], ["signal", "--key", "k", "a", "b"], ["step", "run", "a"],
        ["step", "sleep", "a"], ["work", "--who", "w", "--lease", "500ms", "--", "true"],
        ["work", "--who", "w", "-n", "1001", "--just-consume"],
        ["post", "n", "--on-trash-details", "1"],
        ["restore", "--where", "name=a", "--afresh", "--keep-steps"],
        ["restore", "00000000-0000-0000-0000-000000000001", "--afresh", "--keep-steps"],
        ["ask", "say"], ["ask", "--post", "chat", "a", "b"], ["post", "n", "--value", "1"], ["emit", "t"],
        ["emit", "t", "--log", "info", "--lines"], ["step", "answer", "a", "--value", "1", "--refuse", "no"],
        ["log", "dump", "d", "--all", "--through", "4"],
    ])
    func `a wrong command line is usage and one line`(arguments: [String]) throws {
        let error = try #require(throws: (any Error).self) { _ = try RootCommand.parseAsRoot(arguments) }
        let failure = CommandFailure(error)
        #expect(failure.status == .usage)
        #expect(failure.line.hasPrefix("usage: ") && !failure.line.contains("\n"))
        #expect(failure.line.contains("--help')"))
    }

    @Test func `an error points to the help of its command`() throws {
        let error = try #require(throws: (any Error).self) { _ = try RootCommand.parseAsRoot(["log", "dump"]) }
        #expect(CommandFailure(error).line.contains("(see 'jobboard log dump --help')"))
    }

    @Test func `help and version are no failures`() throws {
        for arguments in [["--help"], ["--version"], ["claim", "--help"], ["help", "post"]] {
            let error = try #require(throws: (any Error).self) {
                var command = try RootCommand.parseAsRoot(arguments)
                try command.run()
            }
            #expect(RootCommand.exitCode(for: error) == .success)
        }
    }

    @Test func `an owner is named once`() {
        let named = JobboardError(.unclaimable, "held by w1 until noon", owner: "w1")
        #expect(CommandFailure(named).message == "held by w1 until noon")
        let unnamed = JobboardError(.unclaimable, "it is held", owner: "w1")
        #expect(CommandFailure(unnamed).message == "it is held (owned by w1)")
    }

    @Test func `a message of several lines becomes one`() {
        #expect(CommandFailure(JobboardError(.internal, "a\nb\r\nc")).line == "internal: a b c")
    }

    @Test(arguments: ["unavailable", "forbidden"])
    func `a read that fails after a write is not reported as a refusal`(code: String) async throws {
        let error = await #expect(throws: JobboardError.self) {
            try await JobboardError.reading { () -> Int in throw JobboardError(.init(rawValue: code), "m") }
        }
        let failure = CommandFailure(try #require(error))
        #expect(error?.outcome == .applied && failure.status == .failed && failure.message.hasPrefix("the change was made"))
    }
}
