import Consensus
import BoardRules

/// Whether the nodes have enough memory for more jobs.
///
/// The state has the same calculated size on each node (`StateCost`), and each node reports how many bytes it can hold; the
/// smallest limit counts. Posts are refused at nine tenths of it. The rest is a reserve for commands that work jobs off:
/// follow-up jobs, results and failures are refused only when it is used up; claims, extensions, and plain abandons and
/// consumes never are. Boards with hardly any jobs may post into half of that reserve, so that one board can't stop the others.
struct MemoryHeadroom: Sendable {
    /// The bytes that each node can hold; nil for no limit.
    private(set) var limit: UInt64?
    /// The calculated size of the state.
    private(set) var used: UInt64 = 0
    /// The bytes that commands in flight can add to the state.
    private(set) var inFlight: UInt64 = 0
    /// Posts are refused. This ends slightly below the limit at which it begins, so that it does not change with each job.
    private(set) var isShort = false

    /// Called at the beginning of each turn.
    mutating func refresh(used: Int, limit: UInt64?) {
        self.used = UInt64(used)
        self.limit = limit
        guard let limit else { return isShort = false }
        isShort = total >= (isShort ? Self.part(limit, 875) : Self.part(limit, 900))
    }

    /// Why a command that can add `growth` bytes is refused; nil if it is accepted, and then it counts as in flight.
    mutating func refusal(of command: CommandFacts, growth: UInt64, isOfSmallBoard: Bool = false) -> JobboardError? {
        guard growth > 0 else { return nil }
        if let limit, !isOfSmallBoard || !hasRoomForPost(of: growth, isOfSmallBoard: true),
            let reason = Self.refusal(of: command, total: total + growth, isShort: isShort, limit: limit)
        {
            if command.onlyAddsWork { isShort = true }
            return JobboardError(.readOnly, reason)
        }
        inFlight += growth
        return nil
    }

    private static func refusal(of command: CommandFacts, total: UInt64, isShort: Bool, limit: UInt64) -> String? {
        if command.onlyAddsWork, isShort || total > part(limit, 900) {
            return
                "jobs use nearly all of the memory limit (\(limit) bytes); posts are refused until memory is freed"
        }
        // Sessions and bulk operations are few, and needed to work jobs off or to purge them.
        guard command.answer != .session, command.answer != .bulk, total > limit else { return nil }
        return "jobs have reached the memory limit (\(limit) bytes)"
    }

    /// Whether a command of the leader itself may add `growth` bytes. It does not count as in flight.
    func hasRoom(for growth: UInt64) -> Bool { growth == 0 || limit.map { total + growth <= $0 } ?? true }

    /// The same for jobs that the leader posts, which must leave room to work others off.
    func hasRoomForPost(of growth: UInt64, isOfSmallBoard: Bool) -> Bool {
        guard let limit, growth > 0 else { return true }
        return isOfSmallBoard ? total + growth <= Self.part(limit, 950) : !isShort && total + growth <= Self.part(limit, 900)
    }

    /// Counts the growth of a command that is accepted whatever the limit.
    mutating func reserve(_ growth: UInt64) { inFlight += growth }

    /// A command that can add `growth` bytes was applied, or will not be.
    mutating func settled(_ growth: UInt64) {
        invariant(growth <= inFlight, "more memory is settled than was in flight")
        inFlight -= growth
    }

    mutating func nothingIsInFlight() { inFlight = 0 }

    private var total: UInt64 { used + inFlight }

    private static func part(_ limit: UInt64, _ thousandths: UInt64) -> UInt64 {
        limit / 1000 * thousandths + limit % 1000 * thousandths / 1000
    }
}
