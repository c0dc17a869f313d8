import BoardRules
import Primitives

/// An exchange is its single commands in order. Only its claims of the next job know of each other.
extension Model {
    struct Exchange {
        /// The jobs that the present run of claims has got.
        var claimed = 0
        var beganLargeIndex = false
    }

    /// `invalid`: the refusal of its arguments, which the model does not judge.
    func run(_ operation: Command, in exchange: inout Exchange, invalid: JobboardError?) throws -> [Answer]? {
        defer { settle() }
        if case .claimNext(let want) = operation, !want.fillsUp { exchange.claimed = 0 }
        if let invalid { throw invalid }
        guard case .claimNext(var want) = operation else { return try run(operation, actual: []) }
        note(.fillsUp, if: exchange.claimed > 0)
        guard exchange.claimed < want.count else { return [] }
        want.count -= UInt32(exchange.claimed)
        // Alone, such a claim would wait for the index.
        try require(!want.isByName || !exchange.beganLargeIndex, else: .overloaded)
        let board = board(want.board)
        let lacksLargeIndex = !board.hasNameIndex && board.items.count(where: \.isOnBoard) > limits.namesAtOnce
        let jobs = try claimNext(want)
        exchange.claimed += jobs.count
        guard lacksLargeIndex, board.hasNameIndex else { return jobs }
        exchange.beganLargeIndex = true
        throw JobboardError(.overloaded, "refused by the model")
    }

    func abandonUnstarted(_ item: Item, delay: UInt64?) {
        if item.claim?.isLast == true { return abandon(item) }
        note(.unstarted)
        item.claims -= 1
        if format >= .five, delay ?? 0 == 0, item.run.entries.isEmpty { refundClaim(of: item) }
        abandon(item, delay: delay)
    }
}
