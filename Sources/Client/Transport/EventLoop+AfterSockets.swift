package import NIOCore

extension EventLoop {
    /// Runs `body` after the loop has read its sockets. Tasks given to `execute` run before that, and so do the tasks that they
    /// add: a chain of them would keep the loop from ever reading its sockets. A timer that is not due yet ends such a chain.
    package func executeAfterSockets(_ body: @escaping @Sendable () -> Void) {
        scheduleTask(in: .milliseconds(1), body)
    }
}
