/// The open watches of a client, so that a shutdown can end them.
struct WatchRegister: Sendable {
    private var stops: [UInt64: @Sendable () -> Void] = [:]
    private var ended: Set<UInt64> = []
    private var lastName: UInt64 = 0
    private(set) var closed = false

    mutating func newName() -> UInt64 {
        lastName += 1
        return lastName
    }

    /// Records how to stop a watch, unless it has already ended. Returns true if the client is closed, so that the watch must be
    /// stopped now.
    mutating func began(_ name: UInt64, stop: @escaping @Sendable () -> Void) -> Bool {
        if ended.remove(name) == nil, !closed { stops[name] = stop }
        return closed
    }

    mutating func ended(_ name: UInt64) {
        // A watch can end before `began` is called for it.
        if stops.removeValue(forKey: name) == nil, !closed { ended.insert(name) }
    }

    /// Refuses new watches. Returns how to stop the open ones.
    mutating func close() -> [@Sendable () -> Void] {
        closed = true
        defer { stops.removeAll() }
        return stops.sorted { $0.key < $1.key }.map(\.value)
    }
}
