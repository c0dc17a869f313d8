import Testing

@testable import BoardRules
@testable import BoardState

/// The plain model of idempotency keys: a list of the requests that had an effect.
struct ModelKeys {
    private struct Use {
        var key: IdempotencyKey
        var command: Command
        var outcome: Outcome
        var time: Int64
    }

    /// How long keys are kept in these tests, in milliseconds.
    static let lifetime: Int64 = 5000

    private var uses: [Use] = []
    private(set) var repetitions = 0

    /// Gives some commands a key out of a few, and replaces some by an earlier request.
    func choose(for command: Command, step: Int) -> (Command, IdempotencyKey?) {
        if step % 23 == 0, !uses.isEmpty { return (uses[step % uses.count].command, uses[step % uses.count].key) }
        guard step % 7 == 0, command.operations[0].facts.board != nil, command.facts.answer != .session, !command.isInternal
        else {
            return (command, nil)
        }
        let name = IdempotencyKey.Name(text: ContentDigest(high: 0, low: UInt64(step * step % 31)))
        return (command, IdempotencyKey(name: name, content: ContentDigest(high: 0, low: UInt64(step))))
    }

    func isUsed(_ key: IdempotencyKey?, at now: Int64) -> Bool {
        uses.contains { $0.key.name == key?.name && $0.time + Self.lifetime > now }
    }

    /// Checks the outcome if the key was used before, and returns whether it was. The command then has no effect.
    mutating func answers(_ command: Command, _ key: IdempotencyKey?, got outcome: Outcome, at now: Int64) -> Bool {
        guard let key else { return false }
        uses.removeAll { $0.time + Self.lifetime <= now }
        guard let use = uses.first(where: { $0.key.name == key.name }) else {
            if outcome.error == nil, outcome != .claimed([]) {
                uses.append(Use(key: key, command: command, outcome: outcome, time: now))
            }
            return false
        }
        repetitions += 1
        // A bulk operation that is no longer remembered is an error that says it was applied.
        let isSame = outcome.isSameAnswer(as: use.outcome) || outcome.error?.outcome == .applied
        #expect(use.key == key ? isSame : outcome.code == .idempotencyKeyReused, "\(command) gave \(outcome)")
        return true
    }
}
