/// Checks from outside that no session that owns claims ends too early.
///
/// A client whose heartbeat was answered may count on its claims for the session's time to live from when it sent that heartbeat.
/// And a leader counts silence only while it could hear its clients: not before it led, and not while it was paused. Times are in
/// microseconds.
struct SessionCheck {
    /// By session, when the latest heartbeat was sent to which a node answered that the session lives. Only looked up.
    private var promises: [UInt64: UInt64] = [:]
    /// By session, when its end was committed. Only looked up.
    private var ends: [UInt64: UInt64] = [:]
    /// By node, since when it hears clients, and its last tick.
    private var hearsFrom: [UInt64]
    private var lastTicks: [UInt64]
    /// The shortest time that can pass before a node has counted a whole time to live.
    private let shortest: UInt64
    /// Longer gaps between two ticks are noticed by every node.
    private let gap: UInt64

    /// `ttl`: of all sessions, in milliseconds. `drift`: how much faster or slower nodes' clocks may run, in thousandths.
    init(nodes: Int, ttl: UInt64, drift: UInt64) {
        hearsFrom = Array(repeating: 0, count: nodes)
        lastTicks = hearsFrom
        // Nodes read their clocks in whole milliseconds.
        shortest = ttl * 1_000_000 / (1000 + drift) - 3000
        gap = max(251, ttl / 4 + 1) * 1_000_000 / (1000 - drift) + 3000
    }

    mutating func ticked(_ node: Int, at time: UInt64) {
        if time - lastTicks[node] > gap { hearsFrom[node] = time }
        lastTicks[node] = time
    }

    mutating func leads(_ node: Int, at time: UInt64) { hearsFrom[node] = time }

    mutating func promised(_ session: UInt64, heartbeatFrom sentAt: UInt64) throws(Violation) {
        if let end = ends[session], sentAt > end {
            throw Violation("session \(session) is said to live, but its end was committed before the heartbeat was sent")
        }
        promises[session] = max(promises[session] ?? 0, sentAt)
    }

    func proposed(endOf session: UInt64, by node: Int, at time: UInt64) throws(Violation) {
        guard time >= hearsFrom[node] + shortest else {
            throw Violation(
                "node \(node + 1) ends session \(session) after \((time - hearsFrom[node]) / 1000) ms in which it could hear it")
        }
    }

    mutating func ended(_ session: UInt64, at time: UInt64) throws(Violation) {
        ends[session] = time
        guard let promise = promises[session], time < promise + shortest else { return }
        throw Violation("session \(session) ends \((time - promise) / 1000) ms after a heartbeat that was answered")
    }
}
