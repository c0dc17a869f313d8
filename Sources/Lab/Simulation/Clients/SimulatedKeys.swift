import BoardRules
import Consensus
import WireFormat

/// The idempotency keys of a simulated client.
struct SimulatedKeys {
    /// Chooses which requests have keys; nil in runs without them. A separate random stream.
    var random: SplitMix64?
    /// The key of the present request.
    private var text: String?
    private var count = 0
    /// What the client will do once its new session is open.
    private var postponed: SimulatedClient.Goal?
    private var changes = 0
    /// The present request was made in an earlier session, too. If it is refused now, that copy may still have its effect.
    private(set) var hasEarlierCopies = false

    /// How often a client may change its session in a run: a connection may present 64.
    private static let maxChanges = 20

    mutating func chooseKey(for client: String) {
        guard random?.below(3) == 0 else { return }
        count += 1
        text = (count.isMultiple(of: 2) ? IdempotencyKey.automaticPrefix : "") + "\(client)/\(count)"
    }

    func key(for command: Command) -> IdempotencyKey? { text.flatMap { IdempotencyKey($0, for: command) } }

    /// Returns a source for the new session's token; nil if the client keeps its session.
    mutating func changeSession(during goal: SimulatedClient.Goal, always: Bool) -> SplitMix64? {
        guard text != nil, postponed == nil, changes < Self.maxChanges, always || random?.below(3) == 0 else { return nil }
        changes += 1
        postponed = goal
        hasEarlierCopies = true
        return random.map { SplitMix64(seed: $0.state ^ UInt64(changes)) }
    }

    mutating func takeGoal() -> SimulatedClient.Goal? {
        defer { postponed = nil }
        return postponed
    }

    mutating func endRequest() {
        text = nil
        postponed = nil
        hasEarlierCopies = false
    }
}
