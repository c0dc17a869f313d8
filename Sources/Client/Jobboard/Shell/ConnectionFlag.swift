import Synchronization

/// Whether a client is connected to a node. Written on the client's event loop, read on any thread.
package final class ConnectionFlag: Sendable {
    private let flag = Atomic<Bool>(false)

    package init() {}

    var isOpen: Bool { flag.load(ordering: .relaxed) }

    package func set(_ isOpen: Bool) {
        flag.store(isOpen, ordering: .relaxed)
    }
}
