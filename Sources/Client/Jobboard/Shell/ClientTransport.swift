import Logging
import NIOCore

/// How a client's state machines reach the nodes: over sockets, or in a cluster simulated in this process.
package struct ClientTransport: Sendable {
    /// Starts a state machine for calls, which takes them from the returned outbox.
    package var startCalls: @Sendable (_ configuration: JobboardClient.Configuration, _ flag: ConnectionFlag) -> Outbox
    /// Starts a watch. It must call `ended` once, on any thread, when the watch is over. The returned `stop` ends the watch
    /// early.
    package var startWatch:
        @Sendable (
            _ machine: WatchStateMachine, _ configuration: JobboardClient.Configuration, _ ended: @escaping @Sendable () -> Void
        ) -> (events: JobEventSequence, stop: @Sendable () -> Void)

    /// The cluster that the state machines stay with.
    var history: @Sendable () -> JobboardClient.KnownHistory? = { nil }

    package init(
        startCalls: @escaping @Sendable (JobboardClient.Configuration, ConnectionFlag) -> Outbox,
        startWatch:
            @escaping @Sendable (
                WatchStateMachine, JobboardClient.Configuration, @escaping @Sendable () -> Void
            ) -> (events: JobEventSequence, stop: @Sendable () -> Void)
    ) {
        self.startCalls = startCalls
        self.startWatch = startWatch
    }

    /// Over sockets. Each state machine runs on one event loop of the group.
    static func sockets(on group: any EventLoopGroup, _ clusterGuard: ClusterGuard, logger: Logger) -> ClientTransport {
        var transport = ClientTransport { configuration, flag in
            let eventLoop = group.next()
            let connector = NodeConnector(eventLoop: eventLoop, configuration: configuration, guardedBy: clusterGuard)
            let loop = NIOLoopBoundBox.makeBoxSendingValue(
                ClientLoop(
                    nodes: configuration.endpoints.map(\.description),
                    configuration: configuration.machineConfiguration(),
                    seed: .random(in: 0 ... .max), connector: connector, flag: flag, logger: logger),
                eventLoop: eventLoop)
            return Outbox { outbox in
                eventLoop.execute { loop.value.drain(outbox) }
            }
        } startWatch: { machine, configuration, ended in
            let connector = NodeConnector(eventLoop: group.next(), configuration: configuration, guardedBy: clusterGuard)
            let (events, stop) = WatchLoop.start(
                machine, buffer: configuration.limits.bufferedEvents, connector: connector, logger: logger, ended: ended)
            return (events, stop)
        }
        transport.history = { clusterGuard.current }
        return transport
    }
}
