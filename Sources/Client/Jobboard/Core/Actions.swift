package import WireFormat

/// What the shell must do, in this order: send, close, connect, inquire, complete.
package struct Actions<Waiter> {
    package struct Connect: Hashable, Sendable {
        package var node: String
        /// The number of the new connection. Events of connections with other numbers are ignored.
        package var connection: UInt64
        /// A leader that the client can't connect to. The node is asked to relay the connection if that one still leads.
        package var unreachable: String?
    }

    /// Other nodes to greet, because the node of this connection is silent. Their hellos go to `heard`.
    package struct Inquiry: Hashable, Sendable {
        package var nodes: [String]
        package var connection: UInt64
    }

    package struct Send {
        package var number: UInt64
        package var request: Request
        package var caller: Caller?
        /// The request is known to have no `refusal`.
        package var isChecked = false
    }

    package struct Completion {
        package var waiter: Waiter
        package var reply: Reply
    }

    /// Requests for the current connection, to be flushed together.
    package var sends: [Send] = []
    /// Connections to close.
    package var closes: [UInt64] = []
    package var connect: Connect?
    package var inquiry: Inquiry?
    package var completions: [Completion] = []
    /// The state machine is closed and will request nothing more.
    package var finished = false

    package init() {}

    /// Keeps the memory of the lists.
    mutating func reset() {
        sends.removeAll(keepingCapacity: true)
        completions.removeAll(keepingCapacity: true)
        closes = []
        connect = nil
        inquiry = nil
        finished = false
    }
}
