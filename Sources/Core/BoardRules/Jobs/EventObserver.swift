/// Is told a node's events as they are applied. It is called on the node's event loop, so it must be quick.
package protocol EventObserver: Sendable {
    /// The next event follows this position. Called before the first event, and after a gap.
    func begin(after position: UInt64)
    func add(_ events: Slice<EventPage>)
}
