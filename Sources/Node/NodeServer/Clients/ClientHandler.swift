import BoardRules
import Logging
import NIOCore
import NodeEngine
import Transport
import TransportTLS
import WireFormat

/// The node's side of one client's connection.
///
/// Reading from a client is paused while it does not read its answers, or has too many pending requests.
final class ClientHandler<Node: ClientListener>: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let node: Node
    private let accepted: AcceptedConnection
    private let budgets: Budgets
    /// Nil on a node without TLS, which allows everything.
    private let access: ClientAccess?
    private var connection: UInt64 = 0
    private var context: ChannelHandlerContext?
    private var splitter = FrameSplitter()
    /// The history that the client was told, and whether it cares; nil until it has greeted.
    private(set) var told: (history: ClusterHistory?, isFollowed: Bool)?
    private var handshakeTimer: Scheduled<Void>?
    private var output = ByteWriter()
    private var unsent = UnsentBytes()
    private var requests: OpenRequests
    private var pause = ReadPause()
    private var isTaking = false
    /// `output` has answers that no turn of the engine will flush.
    private var hasOwnAnswers = false

    private var hasGreeted: Bool { told != nil }
    var unflushedBytes: Int { output.count }

    init(node: Node, accepted: AcceptedConnection, budgets: Budgets, access: ClientAccess? = nil) {
        self.access = access
        self.node = node
        self.accepted = accepted
        self.budgets = budgets
        requests = OpenRequests(limit: budgets[.requestsPerConnection])
    }

    func channelActive(context: ChannelHandlerContext) {
        self.context = context
        connection = node.add(self)
        let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
        handshakeTimer = context.eventLoop.scheduleTask(in: .milliseconds(Int64(budgets[.handshakeTime]))) {
            // A refused client has been reported already.
            if bound.value.hasGreeted { bound.value.close() } else { bound.value.refuse("handshake timed out") }
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        self.context = nil
        handshakeTimer?.cancel()
        splitter = FrameSplitter()
        access?.closed()
        node.remove(client: connection)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if let secured = event as? Secured { access?.secured = secured }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if let failure = error as? TLSFailure { access?.report(.tls, failure.description) }
        // Clients may disconnect at any time: not worth a warning.
        node.logger.debug("client connection failed", metadata: [LogKey.reason: "\(ConnectionTrouble.text(error))"])
        close()
    }

    // MARK: Requests

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        splitter.append(&bytes)
        takeFrames()
        // No request has this number. Any answer tells a client that the node is alive, so it doesn't send the frame again.
        guard hasGreeted, pause.upload.isSignDue(buffered: splitter.count) else { return }
        answer(.ready(true), 0)
        flush()
    }

    /// Called by NIO before it reads from the socket; postponed while reading is paused.
    func read(context: ChannelHandlerContext) {
        guard !isPaused else {
            pause.wantsRead = true
            return
        }
        context.read()
    }

    /// Reading is paused until the client has read answers, its requests are answered, or its turn has come.
    private var isPaused: Bool { unsent.isBlocking || pause.waitsForTurn || accepted.requests >= requests.limit }

    private func takeFrames() {
        guard !isTaking else { return }
        isTaking = true
        defer { isTaking = false }
        var hasAdvanced = false
        do {
            while context != nil, !isPaused {
                if hasGreeted, !node.takesRequests {
                    pause.waitsForTurn = true
                    node.wait(self)
                    break
                }
                // A refused client's first requests, which tell it so, are small.
                let maximum = hasGreeted && access?.isRefused != true ? Framing.maximumClientFrame : Framing.maximumHelloFrame
                guard let body = try splitter.next(maximum: maximum) else { break }
                hasAdvanced = true
                try body.withUnsafeReadableBytes { bytes throws(WireError) in try take(bytes) }
            }
        } catch {
            if !hasGreeted, splitter.beginsWithHTTP {
                context?.writeAndFlush(wrapOutboundOut(MisdirectedHTTP.answer(onPortOf: "library clients")), promise: nil)
                refuse("it sent an HTTP request; HTTP is served on http_port")
            } else {
                refuse(hasGreeted ? "\(error)" : "this is not a jobboard client")
            }
        }
        if hasOwnAnswers { flush() }
        accepted.received(left: splitter.count, hasAdvanced: hasAdvanced, isPaused: isPaused)
    }

    /// Resumes reading: first takes the frames that are already buffered, then reads from the socket.
    private func goOnReading() {
        guard pause.wantsRead || splitter.count > 0, !isPaused, !isTaking else { return }
        takeFrames()
        guard pause.wantsRead, !isPaused else { return }
        pause.wantsRead = false
        context?.read()
    }

    /// Called when the node takes requests from this connection again.
    func turnCame() {
        pause.waitsForTurn = false
        goOnReading()
    }

    private func take(_ body: UnsafeRawBufferPointer) throws(WireError) {
        guard hasGreeted else { return try greet(try ClientCodec.decodeHello(body)) }
        node.countRequest(bytes: body.count + Budget.requestOverheadBytes)
        var caller: Caller?
        var decoded: (number: UInt64, request: Request)
        do throws(WireError) {
            decoded = try ClientCodec.decodeRequest(body, caller: &caller)
        } catch {
            guard error.isNewer else { throw error }
            // The connection stays open: the client can go on without this request.
            let failure = JobboardError(.unsupported, "this node does not support the request: \(error)")
            return answer(.failed(failure), try ClientCodec.number(of: body))
        }
        let number = decoded.number
        if let response = access?.answer(&decoded.request, number, for: caller) { return answer(response, number) }
        requests.began(decoded.request, number)
        accepted.requests = requests.count
        let client = ClientReference(connection: connection, request: number)
        if let boards = access?.boards(confining: decoded.request, for: caller) {
            return node.receive(.confinedRequest(client, decoded.request, boards: boards))
        }
        node.receive(.request(client, decoded.request))
    }

    private func greet(_ hello: ClientHello) throws(WireError) {
        let delay = try access?.greet(hello)
        // Without an answer it tries another node. It would pass `unauthorized` on to callers whose tokens are valid.
        if let unlisted = access?.unlistedNode { return refuse("it is node \(unlisted), which the cluster file does not list") }
        let own = node.hello
        told = (own.history, hello.followsHistory)
        if access?.isRefused == true, let context {
            // It learns no addresses, and still counts as a handshake: its requests are refused until the time for that is up.
            output.raw(ClientCodec.encode(ClientHello(cluster: own.cluster, node: 0, leader: nil)))
            guard let delay else { return flush() }
            context.eventLoop.assumeIsolated().scheduleTask(in: delay) { self.flush() }
            return
        }
        handshakeTimer?.cancel()
        guard accepted.greeted() else { return close() }
        if let expected = hello.history, own.history.map(expected.isSame) == false {
            return refuse("it was relayed by a node with another history")
        }
        if let leader = hello.unreachable, leader == own.leader, own.term == 0, splitter.count == 0, let context,
            node.connections.beginRelay(of: accepted)
        {
            return RelayHandler.relay(
                context, accepted, in: node.connections, hello: hello.naming(own.history), to: leader, tls: access?.relayDialer)
        }
        output.raw(ClientCodec.encode(own))
        flush()
        _ = try ClientHello.formats.newestInCommon(with: hello.formats)
        if !hello.cluster.isEmpty, hello.cluster != own.cluster { refuse("it expects cluster \"\(hello.cluster)\"") }
    }

    /// Answers a request that the engine does not get.
    private func answer(_ response: Response, _ number: UInt64) {
        ClientCodec.append(response, number: number, to: &output)
        hasOwnAnswers = true
        // Before they grow large, so that a client that does not read them is noticed.
        if output.count > 64 << 10 { flush() }
    }

    /// Closes the connection of a client that violates the protocol or a budget.
    private func refuse(_ reason: String) {
        guard let context else { return }
        node.strangers.warning(
            .client, "client disconnected",
            [LogKey.address: "\(context.remoteAddress?.text ?? "?")", LogKey.reason: "\(reason)"])
        close()
    }

    // MARK: Answers

    private static var keptOutputBytes: Int { 64 << 10 }

    /// Adds a response to the output of the next flush. Returns true if it is the first one.
    func write(_ response: Response, number: UInt64) -> Bool {
        requests.ended(number, with: response)
        accepted.requests = requests.count
        let start = output.count
        let response = postponingIfCrowded(response)
        if let access {
            ClientCodec.append(access.visible(response, number), number: number, to: &output)
        } else {
            ClientCodec.append(response, number: number, to: &output)
        }
        if output.count - start - Framing.prefixLength > Framing.maximumClientFrame {
            // The client would reject a frame this large, and then repeat its request forever.
            output.truncate(to: start)
            let error = JobboardError(
                .tooLarge, "the response exceeds the maximum frame size; request fewer items", outcome: .unknown)
            ClientCodec.append(.failed(error), number: number, to: &output)
        }
        return start == 0 || hasOwnAnswers
    }

    /// Jobs from the archive arrive whenever the disk has them, and four of the largest would close the connection, which a
    /// gateway shares among all its callers. The client repeats a read that is refused as `overloaded`.
    private func postponingIfCrowded(_ response: Response) -> Response {
        switch response {
        case .job, .flow(.related):
            guard unsent.count + output.count > budgets[.unsentBytesPerConnection] / 2 else { return response }
            return .failed(JobboardError(.overloaded, "too many large responses are being sent; try again shortly"))
        default: return response
        }
    }

    func flush() {
        hasOwnAnswers = false
        guard let context, output.count > 0 else { return output.removeAll(keepingUpTo: Self.keptOutputBytes) }
        let count = output.count
        let buffer = output.withBytes { ByteBuffer(bytes: $0) }
        output.removeAll(keepingUpTo: Self.keptOutputBytes)
        unsent.count += count
        let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
        context.writeAndFlush(wrapOutboundOut(buffer)).whenComplete { result in
            bound.value.unsent.count -= count
            // After a failure the connection is being closed. Don't read the requests that are still buffered: the client can't
            // get the answers.
            if case .success = result { bound.value.sent() }
        }
        unsentChanged()
        goOnReading()
    }

    private func sent() {
        unsentChanged()
        goOnReading()
    }

    private func unsentChanged() {
        guard context != nil else { return }
        accepted.buffers(unsent: unsent.count)
        if unsent.count > budgets[.unsentBytesPerConnection] {
            node.connections.exceeded(.unsentBytesPerConnection)
            return refuse("it is not reading its responses")
        }
        guard unsent.hasChanged(limit: budgets[.blockingBytes]) else { return }
        node.receive(unsent.isBlocking ? .connectionBlocked(connection) : .connectionWritable(connection))
    }

    func close() {
        context?.close(promise: nil)
    }
}

private struct ReadPause {
    /// The node has reached its limit of request bytes for this round; it will call `turnCame`.
    var waitsForTurn = false
    /// NIO wanted to read from the socket while reading was paused.
    var wantsRead = false
    var upload = SlowUpload()
}

/// Bytes written to a client's channel that the system has not accepted yet.
private struct UnsentBytes {
    var count = 0
    /// The engine was told that they are too many.
    private(set) var isBlocking = false

    /// Whether they have become too many, or few enough again: at most half of the limit.
    mutating func hasChanged(limit: Int) -> Bool {
        let isTooMuch = count > (isBlocking ? limit / 2 : limit)
        defer { isBlocking = isTooMuch }
        return isTooMuch != isBlocking
    }
}
