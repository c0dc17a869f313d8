import Logging
import NodeEngine
import WireFormat

/// Handles the requests of clients on its event loop: a running node (`EngineLoop`), or one that is being repaired
/// (`RepairLoop`).
protocol ClientListener: AnyObject, Sendable {
    var logger: Logger { get }
    var strangers: StrangerLog { get }
    var connections: ConnectionRegistry { get }
    /// The node's side of the handshake with a client.
    var hello: ClientHello { get }
    /// Registers a client that has connected, and returns the number of its connection.
    func add(_ client: ClientHandler<Self>) -> UInt64
    func remove(client connection: UInt64)
    func receive(_ input: EngineInput)
    /// Counts a request against `Budget.requestBytesPerTurn`.
    func countRequest(bytes: Int)
    /// Whether another request may be taken now. If not, the caller must call `wait`.
    var takesRequests: Bool { get }
    /// Queues the client until requests are taken again; then its `turnCame` is called.
    func wait(_ client: ClientHandler<Self>)
}
