import NIOCore
import Synchronization

/// Gives each new connection to the loop that has the fewest, and prefers the first. The gateway's client runs there, so a
/// request on that loop wakes no second thread on its way to the node, nor on its way back.
final class LoopBalancer: Sendable {
    private let group: any EventLoopGroup
    private let loops: [any EventLoop]
    private let connections: Mutex<[Int]>

    /// Only the listener may take loops from `group`.
    init(_ group: any EventLoopGroup) {
        let loops = Array(group.makeIterator())
        self.group = group
        self.loops = loops
        connections = Mutex(loops.map { _ in 0 })
    }

    /// `change` is 1 for a connection that has opened, and -1 for one that has closed.
    func count(_ change: Int, on loop: any EventLoop) {
        connections.withLock { connections in
            guard let own = loops.firstIndex(where: { $0 === loop }) else { return }
            connections[own] += change
            let best = connections.indices.min { connections[$0] < connections[$1] } ?? 0
            // SwiftNIO's listener accepts only its own group, which is a round robin. So turn it to the loop before the best.
            let previous = loops[(best + loops.count - 1) % loops.count]
            for _ in loops { if group.next() === previous { break } }
        }
    }
}
