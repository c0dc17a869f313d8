import BoardRules
import NIOCore
import Transport
import WireFormat

/// Splits a node's byte stream into frames, decodes them and passes them to `owner`. Sends our hello as soon as the TCP
/// connection is established.
final class NodeChannelHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// Decides whether the node that sent this hello may be used; passes the reason if not.
    typealias Admission = (ClientHello, _ done: @escaping (JobboardError.Cause?) -> Void) -> Void

    private let admit: Admission
    private let connection: UInt64
    private let hello: ClientHello
    /// Set to nil when the end of the connection is reported, so that it is reported only once.
    private var owner: (any NodeConversation)?
    private var splitter = FrameSplitter()
    private var greeted = false

    init(connection: UInt64, hello: ClientHello, owner: any NodeConversation, admit: @escaping Admission) {
        self.admit = admit
        self.connection = connection
        self.owner = owner
        self.hello = hello
    }

    func channelActive(context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: ClientCodec.encode(hello))), promise: nil)
        owner?.connected(connection, channel: context.channel)
        context.fireChannelActive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        splitter.append(&bytes)
        do {
            while owner != nil, let frame = try splitter.next(maximum: maximumFrame) { try handle(frame, context) }
            if greeted, splitter.count > 0 { owner?.answerFlows(on: connection) }
        } catch {
            let isHTTP = !greeted && splitter.beginsWithHTTP
            end(
                context, because: isHTTP ? .init(.httpPort, MisdirectedHTTP.serverFound) : .init(.other, "invalid data: \(error)")
            )
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        owner?.readEnded(on: connection)
        context.fireChannelReadComplete()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        end(context, because: .init(error))
    }

    func channelInactive(context: ChannelHandlerContext) {
        end(context, because: .init(ChannelError.eof))
        context.fireChannelInactive()
    }

    private func end(_ context: ChannelHandlerContext, because cause: JobboardError.Cause) {
        guard let owner else { return }
        self.owner = nil
        owner.disconnected(connection, because: cause)
        context.close(promise: nil)
    }

    /// An answer that this client can't read ends its call, but not the others on the connection. To ask again would get the same
    /// answer.
    private static func response(_ body: UnsafeRawBufferPointer) throws -> (UInt64, Response) {
        do throws(WireError) {
            return try ClientCodec.decodeResponse(body)
        } catch {
            let failure =
                error.isNewer
                ? JobboardError(.unsupported, "the node's response requires a newer client: \(error)", outcome: .unknown)
                : JobboardError(.internal, "can't decode the node's response: \(error)", outcome: .unknown)
            return (try ClientCodec.number(of: body), .failed(failure))
        }
    }

    private var maximumFrame: Int { greeted ? Framing.maximumClientFrame : Framing.maximumHelloFrame }

    private func handle(_ frame: ByteBuffer, _ context: ChannelHandlerContext) throws {
        if greeted {
            let (number, response) = try frame.withUnsafeReadableBytes(Self.response)
            owner?.received(response, number: number, on: connection)
        } else {
            greeted = true
            let hello = try frame.withUnsafeReadableBytes { try ClientCodec.decodeHello($0) }
            _ = try ClientHello.formats.newestInCommon(with: hello.formats)
            // A node sends nothing more before our first request, so the decision may take its time.
            admit(hello) { [self] refusal in
                if let refusal { return end(context, because: refusal) }
                owner?.greeted(hello, on: connection)
                owner?.readEnded(on: connection)
            }
        }
    }
}
