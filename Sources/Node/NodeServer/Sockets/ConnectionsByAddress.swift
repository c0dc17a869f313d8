import DequeModule

/// Client connections that have completed their handshake, grouped by address. Finds the address with the most connections, and
/// an idle connection of it, at a cost that does not grow with the number of connections.
struct ConnectionsByAddress {
    private struct Group {
        var count = 0
        /// Connections from the oldest to the newest. Closed ones are removed when they are encountered.
        var order: Deque<UInt64> = []
    }

    /// At most this many connections are examined to find an idle one.
    private static let looks = 64

    private var groups: [ConnectionAddress: Group] = [:]
    private var addressesByCount: [Int: Set<ConnectionAddress>] = [:]
    private var highest = 0
    private(set) var count = 0

    mutating func add(_ number: UInt64, from address: ConnectionAddress, isOpen: (UInt64) -> Bool) {
        var group = groups[address] ?? Group()
        group.count += 1
        group.order.append(number)
        if group.order.count > 2 * group.count + 16 { group.order.removeAll { !isOpen($0) } }
        move(address, from: group.count - 1, to: group.count)
        groups[address] = group
        count += 1
    }

    mutating func remove(from address: ConnectionAddress) {
        guard var group = groups[address] else { return }
        group.count -= 1
        move(address, from: group.count + 1, to: group.count)
        groups[address] = group.count > 0 ? group : nil
        count -= 1
    }

    private mutating func move(_ address: ConnectionAddress, from old: Int, to new: Int) {
        addressesByCount[old]?.remove(address)
        if addressesByCount[old]?.isEmpty == true { addressesByCount[old] = nil }
        if new > 0 { addressesByCount[new, default: []].insert(address) }
        if new > highest { highest = new } else if addressesByCount[highest] == nil { highest = new }
    }

    /// The address with the most connections, and how many.
    var largest: (address: ConnectionAddress, count: Int)? {
        addressesByCount[highest]?.first.map { ($0, highest) }
    }

    /// Finds the connection of an address to close, by the second-chance algorithm: the first idle one in the queue, while busy
    /// ones move to its end. If none of those examined is idle, returns the next open one if `evenBusy` is set, else nil.
    mutating func oldest(
        of address: ConnectionAddress, evenBusy: Bool, isOpen: (UInt64) -> Bool, isIdle: (UInt64) -> Bool
    ) -> UInt64? {
        guard var group = groups[address] else { return nil }
        defer { groups[address] = group }
        var looked = 0
        while let number = group.order.popFirst() {
            guard isOpen(number) else { continue }
            // It stays in the queue even if the caller closes it: closed ones are skipped when they are encountered.
            group.order.append(number)
            if isIdle(number) { return number }
            looked += 1
            guard looked < min(Self.looks, group.count) else { return evenBusy ? group.order.first { isOpen($0) } : nil }
        }
        return nil
    }
}
