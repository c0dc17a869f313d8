import NIOCore
import NIOHTTP1
import NIOPosix

/// Asks a health route of a node or gateway, so that images and machines need no HTTP client of their own.
package enum HealthProbe {
    package struct Answer: Sendable, Equatable {
        package var status: Int
        /// What is wrong, if the answer says so. Later checks fail as a consequence of the first.
        package var problem: String?
    }

    /// Throws if there is no answer in time.
    package static func ask(_ path: String, host: String, port: Int, timeout: Duration) async throws -> Answer {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let answer = loop.makePromise(of: Answer.self)
        let late = loop.scheduleTask(in: TimeAmount(timeout)) { answer.fail(ChannelError.connectTimeout(TimeAmount(timeout))) }
        defer { late.cancel() }
        // A name that is always allowed, whichever one the caller has used.
        let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: path + "?verbose=1", headers: ["Host": "localhost"])
        let connecting = ClientBootstrap(group: loop)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHTTPClientHandlers()
                    try channel.pipeline.syncOperations.addHandlers(
                        NIOHTTPClientResponseAggregator(maxContentLength: 64 << 10), Exchange(head, answer))
                }
            }
            .connect(host: host, port: port)
        connecting.cascadeFailure(to: answer)
        defer { connecting.whenSuccess { $0.close(promise: nil) } }
        return try await answer.futureResult.get()
    }

    private final class Exchange: ChannelInboundHandler {
        typealias InboundIn = NIOHTTPClientResponseFull
        typealias OutboundOut = HTTPClientRequestPart

        private let head: HTTPRequestHead
        private let answer: EventLoopPromise<Answer>
        private var isActive = false

        init(_ head: HTTPRequestHead, _ answer: EventLoopPromise<Answer>) {
            self.head = head
            self.answer = answer
        }

        func channelActive(context: ChannelHandlerContext) {
            isActive = true
            context.write(wrapOutboundOut(.head(head)), promise: nil)
            context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let response = unwrapInboundIn(data)
            let lines = response.body.map { String(buffer: $0) }?.split(separator: "\n") ?? []
            let failed = lines.first { $0.hasPrefix("FAILED ") }.map { String($0.trimmingPrefix("FAILED ")) }
            answer.succeed(Answer(status: Int(response.head.status.code), problem: failed.map { HealthCheck.problems[$0] ?? $0 }))
        }

        func channelInactive(context: ChannelHandlerContext) { answer.fail(ChannelError.eof) }

        /// Before that, the host's other addresses may still be tried.
        func errorCaught(context: ChannelHandlerContext, error: any Error) { if isActive { answer.fail(error) } }
    }
}
