/// How many bytes each connection holds, and their total against a limit for all connections together.
struct ByteLedger {
    let limit: Int
    private(set) var total = 0
    private var byConnection: [UInt64: Int] = [:]

    init(limit: Int) {
        self.limit = limit
    }

    /// Sets how many bytes a connection holds. If the total then exceeds the limit, returns the connection to close: the one with
    /// the largest `weight`, and of equal ones the oldest.
    mutating func set(
        _ bytes: Int, of number: UInt64, weight: (_ number: UInt64, _ bytes: Int) -> Int = { $1 }
    ) -> UInt64? {
        let old = bytes > 0 ? byConnection.updateValue(bytes, forKey: number) : byConnection.removeValue(forKey: number)
        total += bytes - (old ?? 0)
        guard total > limit else { return nil }
        let heaviest = byConnection.map { (weight: weight($0.key, $0.value), number: $0.key) }
            .max { ($0.weight, $1.number) < ($1.weight, $0.number) }
        return heaviest?.number
    }

    /// The most bytes that any one connection holds.
    var most: Int { byConnection.values.max() ?? 0 }

    /// The connections that hold at least one byte.
    var connections: Dictionary<UInt64, Int>.Keys { byConnection.keys }
}
