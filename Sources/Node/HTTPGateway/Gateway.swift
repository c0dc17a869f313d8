package import BoardRules
import TransportTLS
import WireFormat
import HTTPTypes
import HummingbirdCore
package import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Primitives
import ServiceLifecycle

/// The HTTP interface: a client of the cluster that speaks HTTP and JSON with others, on an event loop of its own.
package final class Gateway: Service {
    private let settings: GatewaySettings
    private let logger: Logger
    /// The port that it listens on, once it does.
    private let bound = NIOLockedValueBox<Int?>(nil)
    private let meters = GatewayMeters()
    private let unsent: UnsentAnswers
    private let tail = EventTail()

    package init(_ settings: GatewaySettings, logger: Logger) {
        self.settings = settings
        self.logger = logger
        unsent = UnsentAnswers(limit: settings.limits.unsentBytes)
    }

    /// Nil until it listens.
    package var port: Int? { bound.withLockedValue { $0 } }

    /// How many connections are open.
    package var connections: Int { meters.reading.connections }

    /// Must be given to the node that the gateway is part of. Nil if it runs alone: then it watches a node.
    package var observer: (any EventObserver)? { settings.own == nil ? nil : tail }

    /// Runs until graceful shutdown or cancellation.
    /// - Throws: `GatewayError` when it can't listen.
    package func run() async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let result: Result<Void, any Error>
        do {
            result = .success(try await run(on: group))
        } catch {
            result = .failure(error)
        }
        try await group.shutdownGracefully()
        try result.get()
    }

    private func run(on group: MultiThreadedEventLoopGroup) async throws {
        let loop = group.next()
        // All that happens to a request happens on the loop that reads it: no change of thread, and what is asked of the cluster
        // in one tick travels together.
        let executor = EventLoopTaskExecutor(loop)
        let client = try BoardClient(settings, on: group, logger: logger)
        tail.wakeReaders(on: loop)
        defer { tail.wakeReaders(on: nil) }
        let shared = Services.Shared(
            settings, callers: settings.security.nodes.map { _ in Callers(client, settings.security, logger: logger) },
            tail: tail, activity: Activity(limit: settings.limits.waits, executor: executor), meters: meters, unsent: unsent)
        let services = Services(client: client, shared: shared)
        let result: Result<Void, any Error>
        do {
            result = .success(
                try await withTaskExecutorPreference(executor) { try await serve(services, group) })
        } catch {
            result = .failure(error)
        }
        await client.shutdown()
        try result.get()
    }

    private func serve(_ services: Services, _ group: MultiThreadedEventLoopGroup) async throws {
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            if settings.own == nil { tasks.addTask { [logger] in await services.tail.watch(services.client, logger: logger) } }
            tasks.addTask { await services.facts.run(services.client) }
            tasks.addTask { await services.recent.run(services) }
            tasks.addTask { [settings] in
                try await withGracefulShutdownHandler {
                    do {
                        try await self.listen(services, group)
                    } catch let error as IOError {
                        throw GatewayError(error, settings)
                    }
                } onGracefulShutdown: {
                    services.activity.close()
                }
                throw Ended()
            }
            tasks.addTask { [settings] in
                try? await gracefulShutdown()
                try await Task.sleep(for: settings.limits.drainTime)
                throw Ended()
            }
            do {
                while try await tasks.next() != nil {}
            } catch is Ended {}
            tasks.cancelAll()
        }
    }

    /// Serves until graceful shutdown. A port that the system closes, for want of descriptors or by an error of the network, is
    /// opened again; its connections live on.
    private func listen(_ services: Services, _ group: MultiThreadedEventLoopGroup) async throws {
        let (closures, closed) = AsyncStream.makeStream(of: Void.self)
        try await withThrowingTaskGroup(of: Void.self) { servers in
            servers.addTask {
                // The first time, not to get the port is an error.
                do {
                    try await self.server(services, group, closed).run()
                } catch {
                    closed.finish()
                    throw error
                }
            }
            for await _ in closures {
                guard !services.activity.isClosing else { break }
                logger.error("the system closed the HTTP listener; reopening it")
                try await Task.sleep(for: .milliseconds(200))
                servers.addTask {
                    do { try await self.server(services, group, closed).run() } catch { closed.yield() }
                }
            }
            try await servers.waitForAll()
        }
    }

    /// The server has ended, or had the time that it was given.
    private struct Ended: Error {}

    /// `closed`: told when its port is.
    private func server(
        _ services: Services, _ group: MultiThreadedEventLoopGroup, _ closed: AsyncStream<Void>.Continuation
    ) -> Server<RetainedChannel> {
        let responder = Responder(RouteTable.all, services: services, logger: logger)
        let (limits, unsent, security) = (settings.limits, self.unsent, settings.security)
        let pacer = HandshakePacer(loop: group.next())
        let detector: @Sendable () -> TLSDetector? = {
            security.identity.map { TLSDetector(for: .httpPort, identity: $0, pacer: pacer) }
        }
        let configuration = HTTP1Channel.Configuration(
            additionalChannelHandlers: [
                ConnectionHandler(limits: limits, meters: services.meters, unsent: unsent, detector: detector())
            ],
            idleTimeout: TimeAmount(limits.idleTime),
            httpDecoderConfiguration: .init(
                maxHeaderFieldSize: limits.headerBytes, maxHeaderListSize: limits.headerBytes,
                maxHeaderFieldCount: limits.headerFields))
        let child = HTTP1Channel(
            responder: { request, writer, channel in
                // On the loop already, since the server's tasks run there.
                let handler = try channel.pipeline.syncOperations.handler(type: ConnectionHandler.self)
                try await responder.respond(to: request, writer, handler.connection)
            }, configuration: configuration)
        return Server(
            childChannelSetup: RetainedChannel(http: child),
            // A long backlog and large bursts of accepts let honest clients through a flood of connections.
            configuration: ServerConfiguration(address: .hostname(settings.host, port: port ?? settings.port), backlog: 4096),
            onServerRunning: { [bound, logger, settings] channel in
                try? await channel.setOption(.maxMessagesPerRead, value: 256).get()
                let port = channel.localAddress?.port
                bound.withLockedValue { $0 = port }
                channel.closeFuture.whenComplete { _ in closed.yield() }
                let host = channel.localAddress?.ipAddress ?? settings.host
                let place = host.contains(":") ? "[\(host)]" : host
                let scheme = security.identity == nil ? "http" : "https"
                logger.info("HTTP ready", metadata: ["jobboard.address": "\(scheme)://\(place):\(port ?? 0)/"])
            }, eventLoopGroup: group,
            // What it would say is said here. Copies of a logger may share their level, so it can't be made quiet.
            logger: Logger(label: "jobboard.http", factory: { _ in SwiftLogNoOpLogHandler() }))
    }
}

/// Why the gateway can't listen, in one line for people.
package struct GatewayError: UsageError {
    package let description: String

    init(_ error: IOError, _ settings: GatewaySettings) {
        let address = "\(settings.host):\(settings.port)"
        description =
            error.errnoCode == EADDRINUSE
            ? "can't listen for HTTP on \(address): the port is already in use" : "can't listen for HTTP on \(address): \(error)"
    }
}
