import BoardRules

/// The watchers, and which of them has which connection.
struct WatcherTable {
    /// Watchers' connections are numbered from here on; lower numbers belong to clients.
    static let firstConnection: UInt64 = 1000

    private(set) var all = [SimulatedWatcher(), SimulatedWatcher()]
    /// Those who watch single jobs: followers and askers, in runs with conversations.
    var readers: [SimulatedReader] = []
    private var owners: [UInt64: Int] = [:]
    private var next = firstConnection

    subscript(watcher: Int) -> SimulatedWatcher {
        get { all[watcher] }
        set { all[watcher] = newValue }
    }

    /// Connects the watcher to a node and returns the number of the connection.
    mutating func connect(_ watcher: Int, to node: Int, at time: UInt64) -> UInt64 {
        defer { next += 1 }
        all[watcher].node = node
        all[watcher].connection = next
        all[watcher].isConfirmed = false
        all[watcher].heardAt = time
        owners[next] = watcher
        return next
    }

    /// The watcher that has the connection now.
    func watcher(on connection: UInt64) -> Int? {
        guard let watcher = owners[connection], all[watcher].connection == connection else { return nil }
        return watcher
    }

    /// Closes the connections of a process that died.
    mutating func disconnect(from node: Int) {
        for watcher in all.indices where all[watcher].node == node { all[watcher].connection = 0 }
    }
}
