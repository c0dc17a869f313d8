import NIOCore

/// An accepted connection: the state that its channel handler shares with `ConnectionRegistry`. Used on the node's event loop
/// only.
final class AcceptedConnection {
    let number: UInt64
    let remoteAddress: SocketAddress?
    private let channel: any Channel
    private unowned let registry: ConnectionRegistry
    /// Data has arrived since the last `takeIdleness`.
    private var isUsed = false
    /// Requests that are yet to be answered; waits and watches don't count.
    var requests = 0
    private(set) var isOpen = true
    /// The connection is about to be closed, since a budget is exceeded.
    var isShed = false
    var isRelayed = false
    /// Bytes that were received and not yet taken as frames.
    private(set) var receivedBytes = 0
    /// When the current incomplete frame began; nil if there is none, or if the node itself has paused reading.
    private var frameBegan: NIODeadline?
    /// Since when bytes have been buffered without a frame being completed, whether the client or the node is the cause.
    private var buffersSince: NIODeadline?
    private var unsentBytes = 0
    private var undecryptedBytes = 0

    init(_ number: UInt64, channel: any Channel, registry: ConnectionRegistry) {
        self.number = number
        self.channel = channel
        self.registry = registry
        remoteAddress = channel.remoteAddress
    }

    /// The client has completed its handshake. Returns false if the node has no capacity for it: the connection is then being
    /// closed.
    func greeted() -> Bool { registry.greeted(self) }

    /// Notes that data has arrived. `bytes`: buffered and not yet taken as frames. `hasAdvanced`: at least one frame was taken.
    /// `isPaused`: the node has paused reading, so the client is not to blame for an incomplete frame.
    func received(left bytes: Int, hasAdvanced: Bool, isPaused: Bool) {
        isUsed = true
        if bytes == 0 || isPaused {
            frameBegan = nil
        } else if hasAdvanced || frameBegan == nil {
            frameBegan = registry.loop.now
        }
        if hasAdvanced { buffersSince = registry.loop.now }
        buffers(received: bytes)
    }

    /// Sets how many received bytes are buffered and not yet taken as frames.
    func buffers(received bytes: Int) {
        guard bytes != receivedBytes, isOpen else { return }
        if receivedBytes == 0 { buffersSince = registry.loop.now }
        receivedBytes = bytes
        registry.changed(received: bytes + undecryptedBytes, of: number)
    }

    /// Sets how many received bytes TLS has not turned into data yet.
    func buffers(undecrypted bytes: Int) {
        guard bytes != undecryptedBytes, isOpen else { return }
        undecryptedBytes = bytes
        registry.changed(received: receivedBytes + bytes, of: number)
    }

    /// Sets how many bytes of answers the client has yet to read.
    func buffers(unsent bytes: Int) {
        guard bytes != unsentBytes, isOpen else { return }
        unsentBytes = bytes
        registry.changed(unsent: bytes, of: number)
    }

    /// Whether the connection was idle since the last call: no pending request, and no data received.
    func takeIdleness() -> Bool {
        defer { isUsed = false }
        return !isUsed && requests == 0
    }

    /// Whether the current frame is overdue: it has taken longer than `limit`, plus 1 ms for every 16 bytes received. Its sender
    /// is stuck, or only wants to occupy the connection.
    func isLate(at now: NIODeadline, after limit: TimeAmount) -> Bool {
        guard let frameBegan else { return false }
        return now - frameBegan > limit + .milliseconds(Int64(receivedBytes / 16))
    }

    /// Buffered bytes times how long they have been buffered, in byte-milliseconds. By this measure a client that steadily sends
    /// a large request weighs less than one that holds back the rest of a smaller one.
    func byteTime(at now: NIODeadline) -> Int {
        let age = buffersSince.map { Int((now - $0).nanoseconds / 1_000_000) } ?? 0
        return receivedBytes * max(1, age) + undecryptedBytes
    }

    func close() { channel.close(promise: nil) }

    /// Called by the registry once the channel is closed.
    func closed() { isOpen = false }
}
