import BoardRules

/// A command from a client, with the reference to answer it by.
struct Write: Sendable {
    var client: ClientReference
    var call: SessionCommand
    /// In monotonic milliseconds: how long a claim of the next job may stay parked.
    var deadline: UInt64
    /// Whether a claim of the next job is parked if there is no job for it.
    var waits: Bool
    /// The client sent this request before, so an earlier copy may be in the log or on its way there.
    var isRepeated = false
    /// `call.session` is the cluster's number of the session. Before, it is the number that the client's connection uses.
    var isIdentified = false
    /// Refuse to open the session if it does not exist.
    var resumes = false
    /// For this many of the command's operations, the leader has looked on its disk for the jobs that they name.
    var lookedUp: Int16 = 0
    /// Its place among the parked claims, which it gets back if the job that it was logged for doesn't come; 0 for none.
    var ticket: UInt64 = 0
    /// The hash of `Sending.session`.
    var callerSession: SessionKey?
    var chosen: ChosenJobs?
    /// An exchange as it was before the leader refused some of its operations, which an earlier copy may carry out after all.
    var original: Original?

    /// What the outcome of an earlier copy must answer.
    var asSent: RepeatedRequest { original?.request ?? RepeatedRequest(call) }

    final class Original: Sendable {
        let request: RepeatedRequest

        init(_ call: SessionCommand) { request = RepeatedRequest(call) }
    }
}
