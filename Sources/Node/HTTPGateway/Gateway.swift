package import BoardRules
import WireFormat
package import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import Primitives
import ServiceLifecycle

/// The HTTP interface: a client of the cluster that speaks HTTP and JSON with others, on event loops of its own.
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
        let group = MultiThreadedEventLoopGroup(numberOfThreads: settings.loops)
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
        let executors = group.makeIterator().map { EventLoopTaskExecutor($0) }
        // One client for all loops, so that what they ask of the cluster in one tick travels together.
        let first = executors[0]
        let client = try BoardClient(settings, on: first.loop, logger: logger)
        tail.wakeReaders(on: first.loop)
        defer { tail.wakeReaders(on: nil) }
        let shared = Services.Shared(
            settings, callers: settings.security.nodes.map { _ in Callers(client, settings.security, logger: logger) },
            tail: tail, activity: Activity(limit: settings.limits.waits), meters: meters, unsent: unsent)
        let services = Services(client: client, shared: shared)
        let balancer = LoopBalancer(group)
        let loops = executors.map { GatewayLoop($0, services, balancer) }
        let result: Result<Void, any Error>
        do {
            result = .success(try await withTaskExecutorPreference(first) { try await serve(services, loops, group) })
        } catch {
            result = .failure(error)
        }
        await client.shutdown()
        try result.get()
    }

    private func serve(_ services: Services, _ loops: [GatewayLoop], _ group: MultiThreadedEventLoopGroup) async throws {
        let listener: any Channel
        do {
            listener = try await listen(loops, group)
        } catch let error as IOError {
            throw GatewayError(error, settings)
        }
        await withDiscardingTaskGroup { tasks in
            if settings.own == nil { tasks.addTask { [logger] in await services.tail.watch(services.client, logger: logger) } }
            tasks.addTask { await services.facts.run(services.client) }
            tasks.addTask { await services.recent.run(services) }
            await cancelWhenGracefulShutdown { await self.keep(listener, loops, group) }
            services.activity.close()
            let time = Task.isCancelled ? .zero : settings.limits.drainTime
            for drained in loops.map({ $0.drain(within: time) }) { try? await drained.get() }
            tasks.cancelAll()
        }
    }

    /// Listens until the task is cancelled. A port that the system closes, for an error of the network, is opened again; its
    /// connections live on.
    private func keep(_ first: any Channel, _ loops: [GatewayLoop], _ group: MultiThreadedEventLoopGroup) async {
        var listener: (any Channel)? = first
        while true {
            if let listener {
                await withTaskCancellationHandler {
                    _ = try? await listener.closeFuture.get()
                } onCancel: {
                    listener.close(promise: nil)
                }
            }
            guard !Task.isCancelled else { return }
            logger.error("the system closed the HTTP listener; reopening it")
            guard (try? await Task.sleep(for: .milliseconds(200))) != nil else { return }
            listener = try? await listen(loops, group)
        }
    }

    private func listen(_ loops: [GatewayLoop], _ group: MultiThreadedEventLoopGroup) async throws -> any Channel {
        let channel = try await ServerBootstrap(group: loops[0].eventLoop, childGroup: group)
            // A long backlog and large bursts of accepts let honest clients through a flood of connections.
            .serverChannelOption(.backlog, value: 4096)
            .serverChannelOption(.maxMessagesPerRead, value: 256)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            // Without descriptors, accepting would fail again at once.
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptBackoffHandler { _ in .milliseconds(100) })
                }
            }
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try loops.first { $0.eventLoop === channel.eventLoop }?.serve(channel) }
            }
            .bind(host: settings.host, port: port ?? settings.port).get()
        let port = channel.localAddress?.port
        bound.withLockedValue { $0 = port }
        let host = channel.localAddress?.ipAddress ?? settings.host
        let place = host.contains(":") ? "[\(host)]" : host
        let scheme = settings.security.identity == nil ? "http" : "https"
        logger.info("HTTP ready", metadata: ["jobboard.address": "\(scheme)://\(place):\(port ?? 0)/"])
        return channel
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
