import Synchronization
package import WireFormat

/// Whether a client is connected to a node, and which other nodes there are. Written on the client's event loop, read on any
/// thread.
package final class ConnectionFlag: Sendable {
    private let flag = Atomic<Bool>(false)
    private let others = Mutex<[String]>([])

    package init() {}

    var isOpen: Bool { flag.load(ordering: .relaxed) }

    /// The members without the one that answers. They come from the handshake, since not every token may read the status.
    var otherNodes: [String] { others.withLock { $0 } }

    /// `node`: the one that the client is now connected to; nil if it has refused the hello.
    package func note(_ hello: ClientHello, from node: String?) {
        guard let node else { return }
        // Only a leader names a term, also through a relay.
        let answering = hello.term > 0 ? hello.leader ?? node : node
        let addresses = hello.members.filter { $0 != answering }
        others.withLock { $0 = addresses }
    }

    package func set(_ isOpen: Bool) {
        flag.store(isOpen, ordering: .relaxed)
    }
}
