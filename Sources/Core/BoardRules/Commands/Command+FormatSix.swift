/// What attempts and holds add to commands. Older nodes can't even decode it, so it must never reach their log.
extension Command {
    /// Whether the command, which is no exchange, can't do without format 6.
    package var recordsErrors: Bool {
        switch self {
        case .workflow(.record(let want)): want.recordsErrors || want.hasAttemptFields
        case .workflow(.continueWith(_, _, _, let recordsErrors)): recordsErrors
        case .workflow(.atMostOnce): true
        case .workflow(.windUp(_, let steps, _, let result)): result != nil || steps.contains { $0.attemptOf != nil }
        default: false
        }
    }

    /// What an older cluster answers if the command `recordsErrors`.
    package var lackOfFormatSix: JobboardError {
        if case .workflow(.atMostOnce) = self { .atMostOnceNeedsFormatSix } else { .attemptsNeedFormatSix }
    }

    /// For an older cluster. The answer to such a claim tells its worker that the cluster lacks the rules.
    package var withoutAttemptSupport: Command {
        guard stepSupport == .attempts else { return self }
        if case .exchange(let operations) = self { return .exchange(operations.map(\.withoutAttemptSupport)) }
        var claim = self
        claim.stepSupport = .races
        return claim
    }
}

extension StepRequest {
    package var hasAttemptFields: Bool {
        hold != nil || !handled.isEmpty || steps.contains { $0.attemptOf != nil || $0.runMilliseconds > 0 }
    }
}

extension JobboardError {
    package static let atMostOnceNeedsFormatSix = JobboardError(
        .unsupported, "at_most_once needs format 6; upgrade all nodes and run 'jobboard upgrade finalize'")

    package static let attemptsNeedFormatSix = JobboardError(
        .unsupported, "attempts need format 6; upgrade all nodes and run 'jobboard upgrade finalize'")
}
