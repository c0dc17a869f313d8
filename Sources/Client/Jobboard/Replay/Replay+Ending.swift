import BoardRules

/// How a run ends.
extension Replay {
    /// Why no new step may start.
    enum Ending: Sendable {
        /// The code doesn't fit the job's record.
        case hold(String)
        /// No run of this code could finish the job.
        case reject(String)
        /// The worker is stopping.
        case stop
        /// An error about the run, which the handler must not take for the outcome of a step.
        case failure(any Error)
    }

    /// What becomes of a run that has unwound.
    enum Interruption: Sendable {
        case suspend(SuspensionPlan)
        /// `unread`: the waits whose signals go back to the inbox.
        case continueWith(details: [UInt8], unread: [String])
        case ending(Ending)
    }

    /// The first reason stays.
    mutating func end(with reason: Ending) { if ending == nil { ending = reason } }

    /// The handler asks to start again. The request then halts at the gate, and nothing releases it.
    func requestContinuation(from origin: Origin) throws(Refusal) {
        guard !origin.isInsideStep else { throw .invalid("continueWith can't be called inside a step") }
    }

    /// Nil unless the run has unwound.
    var interruption: Interruption? {
        if let ending { return .ending(ending) }
        guard let halts = gate.finalHalts else { return nil }
        for case .continuing(let details) in halts {
            return skippedPath(before: "it ends").map { .ending(.hold($0)) }
                ?? .continueWith(details: details, unread: unreadWaits)
        }
        if let reason = skippedWait { return .ending(.hold(reason)) }
        return .suspend(plan(for: halts.compactMap(\.wait)))
    }

    /// The waits for signals whose values the handler has not got.
    var unreadWaits: [String] {
        let unasked = claim.steps.filter { $0.mayHaveSignal && !names.contains(Array($0.name.utf8)) }.map { Array($0.name.utf8) }
        return unread.union(unasked).map { String(decoding: $0, as: UTF8.self) }.sorted()
    }

    /// For a run that is about to consume its job, and can't give these waits back.
    mutating func warnOfSignals(takenBy waits: [String]) {
        guard let name = waits.first(where: { step(named: $0)?.state == .done }) else { return }
        warn(
            .unreadSignal,
            "a signal was not received, since the handler didn't stay for its wait '\(name)'; race waits with first")
    }
}
