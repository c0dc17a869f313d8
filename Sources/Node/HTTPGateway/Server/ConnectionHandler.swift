import DequeModule
import NIOCore
import NIOHTTP1
import Transport
import TransportTLS
import WireFormat

/// Serves one connection. It answers the requests in order, each in a task on the connection's loop, and closes the connection
/// when a request does not arrive in time or an answer is not read.
///
/// `@unchecked`: used on that loop only.
final class ConnectionHandler: ChannelDuplexHandler, @unchecked Sendable {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    enum Part {
        case head(HTTPRequestHead)
        case body(ByteBuffer)
        case end
        /// What followed is no HTTP.
        case failure(HTTPParserError)
    }

    private enum Phase {
        case serving
        /// No request is begun any more, and the connection is closed once all is sent.
        case closing
        /// Nothing more is read. The client may still be sending, and to close all would take the last answer away from it.
        case lingering
    }

    private enum Client {
        case sending, halfClosed, gone
    }

    /// A half-close follows its request at once. A later one ends a wait, since a proxy may hide that the client has left.
    private static let halfCloseTime = TimeAmount.seconds(1)

    let connection: Connection
    private let loop: GatewayLoop
    private var context: ChannelHandlerContext?
    private var phase = Phase.serving
    /// What has arrived and is not taken yet. Reading pauses until it is.
    private var parts = Deque<Part>()
    private var wantsRead = false
    /// Answers the current request.
    private var task: Task<Void, Never>?
    /// That task, while it waits for a part, the probe or room to write.
    private var waiter: CheckedContinuation<Void, Never>?
    /// Requests that have arrived and are not answered yet; -1 while one that was refused by its head is still arriving.
    private var unanswered = 0
    /// The bytes that the system has not taken yet, and how many of them count against the budget.
    private var unsent = (bytes: 0, counted: 0)
    private var deadlines = ConnectionDeadlines()
    private var client = Client.sending
    /// From when a half-close ends the current wait or stream; nil if there is none.
    private var halfCloseEndsWait: NIODeadline?
    private var probe: ClientProbe?

    init(_ loop: GatewayLoop) {
        self.loop = loop
        connection = Connection(loop.services.unsent, executor: loop.executor)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        let channel = context.channel
        let services = loop.services
        connection.address = channel.remoteAddress?.ipAddress ?? ""
        deadlines.idle = .now() + loop.times.idle
        if !services.meters.connected(from: connection.address, limit: services.settings.limits.connections) {
            // A connection too many stays only to hear that. In a crowd it has only a moment, since each takes a descriptor.
            connection.refuse()
            let isCrowd = services.meters.reading.surplus > max(16, services.settings.limits.connections / 8)
            deadlines.life = .now() + (isCrowd ? .milliseconds(10) : loop.times.request)
        }
        // It is closed later, since its own write may be the caller.
        services.unsent.opened(connection) { channel.eventLoop.execute { channel.close(promise: nil) } }
        loop.add(self)
        armTimer()
    }

    func channelInactive(context: ChannelHandlerContext) { clientLeft() }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        parts = []
        deadlines.set(nil)
        loop.services.meters.disconnected(from: connection.address, wasSurplus: connection.isSurplus)
        loop.services.unsent.closed(connection)
        clientLeft()
        if task == nil { loop.remove(self) }
    }

    /// Closes the connection after the request that it is working on, or at once.
    func close(isUrgent: Bool) {
        guard !isUrgent else {
            task?.cancel()
            return context?.close(promise: nil) ?? ()
        }
        phase = .closing
        if task == nil { advance() }
    }

    /// No request follows the current one. The rest of a refused one may still be arriving, so the connection is left to linger.
    func endAfterAnswer() { if phase == .serving { phase = .lingering } }

    var isEnding: Bool { phase != .serving || connection.isSurplus }

    // MARK: Reading

    /// The decoder passes nothing on before a request's head is complete, so bytes are noticed in front of it.
    func bytesArrived() {
        guard deadlines.arrival == .distantFuture else { return }
        deadlines.arrival = .now() + loop.times.request
        armTimer()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard phase != .lingering else { return }
        switch unwrapInboundIn(data) {
        case .head(let head):
            bytesArrived()
            deadlines.idle = .distantFuture
            parts.append(.head(head))
        case .body(let buffer): parts.append(.body(buffer))
        case .end:
            unanswered += 1
            deadlines.arrival = .distantFuture
            parts.append(.end)
        }
        proceed()
    }

    func read(context: ChannelHandlerContext) {
        // To pause costs two system calls, so not for the body and end of the usual small request.
        if parts.isEmpty || isAlmostTaken { context.read() } else { wantsRead = true }
    }

    private var isAlmostTaken: Bool {
        guard parts.count <= 2, case .end? = parts.last else { return false }
        return task != nil
    }

    private func takePart() -> Part? {
        let part = parts.popFirst()
        if wantsRead, parts.isEmpty {
            // A burst of requests must not leave its memory behind.
            wantsRead = false
            parts = []
            context?.read()
        }
        return part
    }

    /// The next part of the current request's body. Nil if it has not arrived: call `waitForPart`.
    func takeBodyPart() throws(Problem) -> Part? {
        guard phase != .lingering else { throw .tooSlow }
        if case .failure? = parts.first { return parts.first }
        if case .body(let part)? = parts.first { deadlines.extendArrival(forBytes: part.readableBytes, most: loop.times.request) }
        return takePart() ?? (client == .sending ? nil : .failure(.invalidEOFState))
    }

    func waitForPart() async { await withCheckedContinuation { waiter = $0 } }

    private func wake() { waiter.take()?.resume() }

    private func proceed() { if task == nil { advance() } else { wake() } }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        // The bytes of a handshake begin no request, so the connection is idle.
        if event is Secured {
            connection.isEncrypted = true
            deadlines.arrival = .distantFuture
        }
        guard case ChannelEvent.inputClosed? = event as? ChannelEvent, client == .sending else { return }
        client = .halfClosed
        checkWait()
        proceed()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if error is TLSFailure { loop.services.meters.failedHandshake() }
        // After a failure, the decoder reports all that still arrives.
        if error is ByteToMessageDecoderError { return }
        guard let error = error as? HTTPParserError else { return context.close(promise: nil) }
        guard phase != .lingering else { return }
        parts.append(.failure(error))
        proceed()
    }

    // MARK: Answering

    /// Begins the next request, or ends the connection. No request is being answered.
    private func advance(is new: Phase? = nil) {
        guard let context else { return }
        if let new, phase != .closing { phase = new }
        while phase == .serving, context.channel.isWritable, let part = takePart() {
            switch part {
            case .head(let head): return begin(RequestHead(head))
            // The rest of a request that was refused by its head. Many clients read nothing until they have sent all of it.
            case .body, .end: continue
            case .failure(let error):
                phase = .lingering
                if unanswered == 0 { send(loop.responder.refusal(of: error)) }
            }
        }
        if phase != .serving { while takePart() != nil {} }
        guard parts.isEmpty else { return }
        if deadlines.idle == .distantFuture { deadlines.idle = .now() + loop.times.idle }
        armTimer()
        guard unsent.bytes == 0 else { return }
        if phase == .closing || client != .sending {
            context.close(promise: nil)
        } else if phase == .lingering {
            context.close(mode: .output, promise: nil)
        }
    }

    private func begin(_ head: RequestHead) {
        deadlines.idle = .distantFuture
        // The client holds its body back until it hears that it may send it.
        if head[.expect]?.lowercased() == "100-continue", !head.isOld, unanswered == 0,
            head.contentLength ?? 0 <= loop.services.settings.limits.bodyBytes
        {
            send(ByteBuffer(staticString: "HTTP/1.1 100 Continue\r\n\r\n"))
        }
        task = Task(executorPreference: loop.executor) { @concurrent [self] in
            let isWhole = await loop.responder.respond(to: head, self)
            loop.eventLoop.preconditionInEventLoop()
            task = nil
            halfCloseEndsWait = nil
            unanswered -= 1
            guard context != nil else { return loop.remove(self) }
            // What a surplus connection may still send is not waited for.
            advance(is: !isWhole || connection.isSurplus ? .closing : head.isLast ? .lingering : nil)
        }
    }

    // MARK: Clients that leave

    var isGone: Bool { client == .gone }

    /// The current request lasts, and must end with its client. A stream can't be probed, so any half-close ends it.
    func beginWait(isStream: Bool = false) {
        halfCloseEndsWait = isStream ? .distantPast : .now() + Self.halfCloseTime
        checkWait()
    }

    /// After this, `isGone` is as true as can be known.
    func checkClient() async {
        if client == .halfClosed { beginProbe() }
        while probe?.isRunning == true { await waitForPart() }
    }

    private func checkWait() {
        guard client == .halfClosed, let halfCloseEndsWait else { return }
        if halfCloseEndsWait <= .now() { connection.endWaits() } else { beginProbe() }
    }

    private func beginProbe() {
        if probe == nil, let channel = context?.channel {
            probe = ClientProbe(channel, send: send) { [self] hasLeft in
                guard hasLeft else { return wake() }
                clientLeft()
                context?.close(promise: nil)
            }
        }
        probe?.beginRound()
    }

    private func clientLeft() {
        client = .gone
        _ = probe.take()?.stop()
        connection.endWaits()
        wake()
    }

    // MARK: Writing

    /// Sends an answer, or the head of a stream, without what the probe has sent of it.
    func sendAnswer(_ answer: consuming ByteBuffer) {
        halfCloseEndsWait = nil
        if let sent = probe.take()?.stop() { answer.moveReaderIndex(forwardBy: sent) }
        if !isGone { send(answer) }
    }

    func send(_ buffer: ByteBuffer) {
        loop.eventLoop.preconditionInEventLoop()
        guard let context else { return }
        let bytes = buffer.readableBytes
        let written = context.eventLoop.makePromise(of: Void.self)
        unsent.bytes += bytes
        if bytes > 16 << 10 { countUnsent() }
        written.futureResult.whenComplete { [self] _ in
            unsent.bytes -= bytes
            // A small answer that is taken at once is never counted.
            guard unsent.counted > 0 else { return }
            countUnsent()
            if task == nil, unsent.bytes == 0 { advance() }
        }
        context.writeAndFlush(wrapOutboundOut(buffer), promise: written)
        countUnsent()
    }

    private func countUnsent() {
        guard unsent.bytes != unsent.counted else { return }
        connection.addUnsent(unsent.bytes - unsent.counted)
        unsent.counted = unsent.bytes
    }

    /// Waits while the client has not read what was sent before. Throws if it is gone or the task is cancelled.
    func waitForRoom() async throws {
        while context?.channel.isWritable == false, !Task.isCancelled {
            await withTaskCancellationHandler {
                await waitForPart()
            } onCancel: {
                loop.eventLoop.execute { self.wake() }
            }
        }
        guard context?.channel.isWritable == true else { throw CancellationError() }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        deadlines.reading = context.channel.isWritable ? .distantFuture : .now() + loop.times.read
        guard context.channel.isWritable else { return armTimer() }
        if deadlines.idle != .distantFuture { deadlines.idle = .now() + loop.times.idle }
        proceed()
    }

    // MARK: Time limits

    private func armTimer() {
        guard deadlines.needTimer, context != nil else { return }
        deadlines.set(loop.eventLoop.scheduleTask(deadline: deadlines.earliest) { self.checkDeadlines() })
    }

    private func checkDeadlines() {
        deadlines.set(nil)
        let now = NIODeadline.now()
        // The next request may have to wait until this one is answered.
        if deadlines.arrival <= now, unanswered > 0 { deadlines.arrival = now + loop.times.request }
        if deadlines.arrival <= now, unanswered == 0, phase == .serving {
            phase = .lingering
            deadlines.arrival = .distantFuture
            deadlines.life = min(deadlines.life, now + .seconds(1))
            if task == nil { send(Responder.refusal(.tooSlow)) }
            proceed()
        }
        if deadlines.earliest <= now { context?.close(promise: nil) } else { armTimer() }
    }
}
