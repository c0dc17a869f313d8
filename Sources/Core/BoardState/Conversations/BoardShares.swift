/// Shares a budget among boards: the board that takes the most loses its oldest item first.
struct BoardShares<Key: Sendable>: Sendable {
    private struct Item: Sendable, Comparable {
        /// Unique among all items.
        let stamp: UInt64
        let key: Key

        static func < (left: Item, right: Item) -> Bool { left.stamp < right.stamp }
        static func == (left: Item, right: Item) -> Bool { left.stamp == right.stamp }
    }

    private struct Share: Sendable {
        var bytes = 0
        var items = SortedPages<Item>()

        var rank: Rank? { items.first.map { Rank(bytes: bytes, oldest: $0) } }
    }

    private struct Rank: Sendable, Comparable {
        let bytes: Int
        let oldest: Item

        static func < (left: Rank, right: Rank) -> Bool { (right.bytes, left.oldest) < (left.bytes, right.oldest) }
    }

    /// By name, since an item may outlast its board.
    private var shares = SplitDictionary<String, Share>()
    private var ranks = SortedPages<Rank>()
    private(set) var bytes = 0

    /// The item to give up next.
    var loser: Key? { ranks.first?.oldest.key }

    /// Adds an item if `sign` is 1, and removes it if that is -1.
    mutating func list(_ key: Key, stamp: UInt64, bytes size: Int, on board: String, _ sign: Int) {
        var share = shares.removeValue(forKey: board) ?? Share()
        if let rank = share.rank { ranks.remove(rank) }
        if sign > 0 { share.items.insert(Item(stamp: stamp, key: key)) } else { share.items.remove(Item(stamp: stamp, key: key)) }
        share.bytes += sign * size
        bytes += sign * size
        guard let rank = share.rank else { return }
        ranks.insert(rank)
        shares[board] = share
    }
}
