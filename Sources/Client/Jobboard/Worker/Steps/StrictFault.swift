package import BoardRules

/// The `underlying` error of a `JobboardError` that a retry of a strict handler would only meet again.
enum StrictFault: Error {
    /// Something recorded doesn't fit its type. The job is held unless the handler catches that.
    case misfit
    /// The job is trashed unless the handler catches that.
    case writeOutsideStep

    /// Nil for any other error.
    static func reason(ofMisfit error: any Error) -> String? {
        guard let error = error as? JobboardError, error.underlying as? StrictFault == .misfit else { return nil }
        return error.message
    }

    static func marking<Value>(_ isStrict: Bool, _ decode: () throws(JobboardError) -> Value) throws(JobboardError) -> Value {
        do throws(JobboardError) {
            return try decode()
        } catch {
            throw isStrict ? JobboardError(error.code, error.message, underlying: misfit) : error
        }
    }
}

extension Command {
    /// Refuses what the handler of the current task must not write.
    package func checkAgainstHandler() throws(JobboardError) {
        guard let run = StepStore.handling.get() else { return }
        guard !run.loop.isChecking else { throw JobboardError(.forbidden, "a check of the code writes nothing") }
        switch self {
        case .post, .workflow(.signal): guard StepStore.enclosing.get() == nil else { return }
        default: return
        }
        guard run.isStrict else { return run.withReplay { $0.noteWriteOutsideStep() } }
        throw JobboardError(
            .invalidArgument,
            "a strict handler would post or signal again in each run; do that inside context.step, "
                + "or return the job as a follow-up with .consume(followUps:)",
            underlying: StrictFault.writeOutsideStep)
    }
}
