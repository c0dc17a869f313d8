import BoardState
import WireFormat

extension Engine {
    /// Refuses a write for which the queue has no capacity, before its texts are checked: checking 4 MiB of JSON costs far more
    /// than the refusal. False if there may be capacity. Also false if the write needs none, since it was answered before or
    /// its jobs are on a board already.
    mutating func refusesForQueueLimit(_ write: Write, bodyBytes: Int, waited: Bool) -> Bool {
        // The write takes at least as many bytes as its bodies.
        guard !leader.writes.hasCapacity(for: bodyBytes) else { return false }
        guard state.machine.hasSession(write.call.session), !state.machine.wasAnswered(write.call),
            !state.machine.knowsJobs(of: write.call.command)
        else { return false }
        if answeredAsNoOp(write, waited: waited) { return true }
        refuse(write.client, Self.tooManyWaiting, over: .waitingBytes)
        return true
    }

    static let tooManyWaiting = JobboardError(.overloaded, "too many writes are waiting; try again shortly")
}
