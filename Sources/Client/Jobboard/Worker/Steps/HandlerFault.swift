package import BoardRules

/// The `underlying` error of a `JobboardError` that a retry of the handler would only meet again.
enum HandlerFault: Error {
    /// Something recorded doesn't fit its type. The job is held unless the handler catches that.
    case misfit
    /// Unless the handler catches that, the job is held if it has steps, and otherwise trashed.
    case writeOutsideStep

    /// The message of an error with this fault; nil for any other.
    func reason(of error: any Error) -> String? {
        guard let error = error as? JobboardError, error.underlying as? HandlerFault == self else { return nil }
        return error.message
    }

    static func markingMisfit<Value>(_ decode: () throws(JobboardError) -> Value) throws(JobboardError) -> Value {
        do throws(JobboardError) {
            return try decode()
        } catch {
            throw JobboardError(error.code, error.message, underlying: misfit)
        }
    }
}

extension Command {
    /// Refuses what the handler of the current task must not write.
    package func checkAgainstHandler() throws(JobboardError) {
        guard let run = StepStore.handling.get() else { return }
        switch self {
        case .post, .workflow(.signal), .workflow(.send):
            guard StepStore.enclosing.get() == nil, let reason = run.withReplay({ $0.refusalOfWrite() }) else { break }
            throw JobboardError(.invalidArgument, reason, underlying: HandlerFault.writeOutsideStep)
        default: break
        }
        guard !run.loop.isChecking else { throw JobboardError(.forbidden, "a check of the code writes nothing") }
    }
}
