import DequeModule

/// Pending work for clients. The connections take turns, so that none delays the others, and work for a client that does not
/// read costs nothing until it reads again.
struct ConnectionRing<Element: Sendable>: Sendable {
    /// Only looked up, never walked but in `all` and `removeAll`.
    private var queues: [UInt64: Deque<Element>] = [:]
    /// Connections with pending work, each once, the next one first.
    private var ring: Deque<UInt64> = []
    private var inRing: Set<UInt64> = []
    /// Connections with pending work that were blocked at their turn. They rejoin the ring with `unblocked`.
    private var blocked: Set<UInt64> = []
    /// Elements of all connections.
    private(set) var count = 0

    /// No work can be done now; work for blocked connections does not count.
    var isEmpty: Bool { ring.isEmpty }
    /// In no particular order.
    var all: [Element] { queues.values.flatMap { $0 } }

    func has(_ connection: UInt64) -> Bool { !queues.isEmpty && queues[connection] != nil }

    mutating func append(_ element: Element, of connection: UInt64) {
        queues[connection, default: []].append(element)
        count += 1
        if blocked.isEmpty || !blocked.contains(connection) { join(connection) }
    }

    private mutating func join(_ connection: UInt64) {
        if inRing.insert(connection).inserted { ring.append(connection) }
    }

    /// The first element of the connection whose turn it is. A blocked connection leaves the ring until `unblocked`.
    mutating func next(isBlocked: (UInt64) -> Bool) -> Element? {
        while let connection = ring.popFirst() {
            inRing.remove(connection)
            guard !isBlocked(connection) else {
                if queues[connection] != nil { blocked.insert(connection) }
                continue
            }
            guard let element = queues[connection]?.popFirst() else { continue }
            count -= 1
            if queues[connection]!.isEmpty { queues[connection] = nil } else { join(connection) }
            return element
        }
        return nil
    }

    /// The client reads again. The cost does not depend on the amount of its pending work.
    mutating func unblocked(_ connection: UInt64) {
        blocked.remove(connection)
        if queues[connection] != nil { join(connection) }
    }

    /// Removes and returns the connection's pending work.
    mutating func close(_ connection: UInt64) -> [Element] {
        blocked.remove(connection)
        guard let queue = queues.removeValue(forKey: connection) else { return [] }
        count -= queue.count
        return Array(queue)
    }

    /// Removes and returns the work of the blocked connection that has most of it; empty if none is blocked. It looks at each
    /// blocked connection. They are few, since the unsent bytes of all clients are limited.
    mutating func closeLargestBlocked() -> [Element] {
        let largest = blocked.max { left, right in
            (queues[left]?.count ?? 0, right) < (queues[right]?.count ?? 0, left)
        }
        return largest.map { close($0) } ?? []
    }

    /// Looks at all elements.
    mutating func removeAll(where isOver: (Element) -> Bool) {
        queues = queues.compactMapValues { queue in
            var left = queue
            left.removeAll(where: isOver)
            return left.isEmpty ? nil : left
        }
        blocked = blocked.filter { queues[$0] != nil }
        count = queues.values.reduce(0) { $0 + $1.count }
    }
}
