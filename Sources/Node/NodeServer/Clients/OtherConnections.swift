/// Connections of another service in the node's process, which take descriptors too.
package struct OtherConnections: Sendable {
    /// How many there may be at once.
    let limit: Int
    /// How many are open now.
    let count: @Sendable () -> Int

    package init(limit: Int, count: @escaping @Sendable () -> Int) {
        self.limit = limit
        self.count = count
    }

    package static let absent = OtherConnections(limit: 0) { 0 }
}
