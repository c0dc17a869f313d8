public import Jobboard

/// Checks of what every `NotifyingJobBoard` must do, for your own implementation or for a wrapper around another board.
///
/// The library's own boards pass them. Each check needs an empty board and leaves it empty. If the board uses a `VirtualClock`,
/// run the checks within `clock.passing { }`.
public struct JobBoardConformance: Sendable {
    /// The error of a check that failed.
    public struct Failure: Error, CustomStringConvertible {
        /// The expected behaviour.
        public let description: String
    }

    /// One of the checks.
    public struct Check: Sendable, CustomStringConvertible {
        /// The behaviour that is checked.
        public let description: String
        /// Runs the check on an empty board.
        /// - Throws: `Failure`, or an unexpected error of the board.
        public let run: @Sendable (_ board: any NotifyingJobBoard) async throws -> Void
    }

    /// All checks.
    public static let checks: [Check] = incarnation + refusals + waiting

    static func expect(_ isSo: Bool, _ what: String) throws(Failure) {
        if !isSo { throw Failure(description: what) }
    }

    static func expect(
        _ code: JobboardError.Code, from call: () async throws(JobboardError) -> Void
    ) async throws(Failure) {
        do throws(JobboardError) {
            try await call()
        } catch {
            return try expect(error.code == code, "\(code.rawValue), but got \(error)")
        }
        throw Failure(description: "\(code.rawValue), but the call succeeded")
    }

    /// Claims and consumes all remaining jobs.
    static func empty(_ board: any NotifyingJobBoard) async throws {
        while let job = try await board.claimNextJob(worker: "cleaner") { try await board.consume(job.id, worker: "cleaner") }
        try expect(try await board.jobCount == 0, "a board without jobs at the end")
    }
}
