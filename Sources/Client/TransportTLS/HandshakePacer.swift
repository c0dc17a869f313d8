package import NIOCore
import Transport
import WireFormat

/// Spreads the TLS handshakes of one port over rounds of its event loop. Thousands of workers reconnect at once after a
/// fail-over, and the new leader must keep sending heartbeats meanwhile.
///
/// `@unchecked`: used on `loop` only.
package final class HandshakePacer: @unchecked Sendable {
    private let loop: any EventLoop
    private let congested: (Bool) -> Void
    private var steps = 0
    private var isCongested = false
    /// Each returns false if it had nothing to do.
    private var queue = CircularBuffer<() -> Bool>()

    /// `congested`: told when to stop accepting connections, and when to go on. They are better off in the system's backlog,
    /// where they push no other handshake out.
    package init(loop: any EventLoop, congested: @escaping (Bool) -> Void = { _ in }) {
        self.loop = loop
        self.congested = congested
    }

    func run(_ step: @escaping () -> Bool) {
        loop.preconditionInEventLoop()
        queue.append(step)
        runQueued()
    }

    private func runQueued() {
        while steps < SecurityLimits.handshakeSteps, let step = queue.popFirst() {
            guard step() else { continue }
            steps += 1
            guard steps == 1 else { continue }
            loop.executeAfterSockets {
                self.steps = 0
                self.runQueued()
            }
        }
        guard isCongested != (queue.count > SecurityLimits.handshakeSteps) else { return }
        isCongested.toggle()
        congested(isCongested)
    }
}
