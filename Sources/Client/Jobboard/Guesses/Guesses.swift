/// All that the worker infers from things that a handler doesn't pass to it.
///
/// Released programs rely on these answers, so they must not change, and there must be no further ones. Where a handler's intent
/// is unclear, take an option or throw a clear error.
protocol Guesses: Sendable {
    /// Which of the handler's concurrent branches is calling. Only equality matters.
    var currentBranch: Int { get }

    /// Returns when other branches have probably reached their next steps. A handler avoids this with `first` and `callAll` in
    /// place of concurrent waits.
    /// - Parameter isFinal: a wrong answer would stay with the job, and not just cost a suspension.
    func waitForBranches(isFinal: Bool) async throws

    /// The errors of a type that probably caused a handler's own error. A handler avoids this by throwing the cause itself.
    func causes<Cause>(_ type: Cause.Type, of error: any Error) -> [Cause]

    /// Whether the error that ends a handler is probably one that a step's function has thrown.
    func isThrownByStep(_ error: any Error, stepErrors: [any Error]) -> Bool
}
