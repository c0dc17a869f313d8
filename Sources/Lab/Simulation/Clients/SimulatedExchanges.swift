import BoardRules
import Consensus
import WireFormat

/// Chooses when a simulated client sends exchanges, abandons jobs as unstarted, and takes a caller's session.
struct SimulatedExchanges {
    private var random: SplitMix64
    var isSupported = false
    var hasCallerSession = false

    init(random: SplitMix64) { self.random = random }

    /// The most operations of the next request; nil for a single command.
    mutating func operationCount() -> Int? { tries(oneIn: 2) ? 1 + Int(random.below(6)) : nil }
    mutating func isUnstarted() -> Bool { tries(oneIn: 2) }
    mutating func chooseSession() { hasCallerSession = tries(oneIn: 2) }

    private mutating func tries(oneIn count: UInt64) -> Bool { isSupported && random.below(count) == 0 }
}

extension SimulatedClient {
    /// With small budgets, nodes are not prepared for much larger commands.
    private static let exchangeBytes = 2800

    func isOperation(_ goal: Goal) -> Bool { command(for: goal)?.isOperation == true }

    /// Adds goals for all boards. Those that don't fit are forgotten.
    mutating func exchange(beginningWith first: Goal, atMost count: Int, _ random: inout SplitMix64, known: [JobID]) -> Goal {
        let who = name
        var parts = [first]
        for _ in 1..<count {
            var next = sideGoal() ?? choices.flow?.command(as: who).map(Goal.board) ?? jobGoal(&random, known: known)
            if case .claimNext(let most, let lease, let wanted, _) = next, case .claimNext? = parts.last {
                next = .claimNext(count: most, lease: lease, name: wanted, fillsUp: random.below(2) == 0)
            }
            guard isOperation(next), let longer = command(for: .exchange(parts + [next])) else { continue }
            let call = SessionCommand(session: session, sequence: sequence, acknowledgedBelow: sequence, command: longer)
            if CommandCodec.encode([call]).count <= Self.exchangeBytes { parts.append(next) }
        }
        return .exchange(parts)
    }
}
