import JobboardTesting
import Testing

@testable import Jobboard

/// Which handlers make the worker guess. All of them are asked for their branch, for which there is no explicit form.
@Suite(.timeLimit(.minutes(5))) struct GuessTests {
    private typealias Context = JobboardWorker.Context

    private struct NotingGuesses: Guesses {
        let notes = Notes()
        private let real = RuntimeGuesses()

        var currentBranch: Int { real.currentBranch }

        func waitForBranches(isFinal: Bool) async throws {
            notes.add("branches")
            try await real.waitForBranches(isFinal: isFinal)
        }

        func causes<Cause>(_ type: Cause.Type, of error: any Error) -> [Cause] {
            notes.add("causes")
            return real.causes(type, of: error)
        }

        func isThrownByStep(_ error: any Error, stepErrors: [any Error]) -> Bool {
            notes.add("thrown by step")
            return real.isThrownByStep(error, stepErrors: stepErrors)
        }
    }

    private struct GaveUp: Error {}

    /// The guesses for a job that must end with the unhandled failure of the child `last`.
    private func guesses(of handler: @escaping @Sendable (Context) async throws -> Int) async throws -> Set<String> {
        let guesses = NotingGuesses()
        let bench = WorkflowBench { $0.guesses = guesses }
        let job = try await bench.finish(try await bench.post(handler: handler))
        #expect(job.steps.filter(\.isUnhandled).map(\.name) == ["last"])
        return Set(guesses.notes.all)
    }

    @Test func `a handler that uses first and callAll, and lets a child's error pass, causes no guess`() async throws {
        let guesses = try await guesses { (context: Context) -> Int in
            _ = try await context.version("new")
            try await context.step("work") {}
            try await context.callAll("all", try WorkflowBench.doubles(1...3))
            _ = try await context.first("race", .signal("stop"), .call(try NewJob("double", details: 1)))
            return try await context.call("last", try NewJob("double", details: -1), as: Int.self)
        }
        #expect(guesses.isEmpty)
    }

    @Test func `a handler that waits in a task, and throws an error of its own, causes guesses`() async throws {
        let guesses = try await guesses { (context: Context) -> Int in
            async let result = context.call("last", try NewJob("double", details: -1), as: Int.self)
            do { return try await result } catch is JobboardWorker.ChildFailed { throw GaveUp() }
        }
        #expect(guesses == ["branches", "causes", "thrown by step"])
    }
}
