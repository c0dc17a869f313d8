package import BoardRules
import Consensus
import Dispatch
import EventLog
import Glibc
package import Logging
import NIOCore
import NIOPosix
import NodeEngine
package import NodeStorage
import PeerProtocol
import ServiceLifecycle
import Transport
package import WireFormat

/// One node of a cluster. It opens its data folder, repairs it if necessary, and serves until it is asked to stop or fails.
package final class NodeServer: Service {
    /// How long a node that stops waits for its disk.
    static let stopSeconds = 60

    let file: LiveClusterFile
    let own: ClusterConfiguration.Node
    let context: PeerContext
    package let localPort = LocalPort()
    let dataFolder: String
    private let emptyLog: EmptyLog
    let logger: Logger
    private let logs: LogQueue?
    private let others: OtherConnections
    private let observer: (any EventObserver)?
    private let entered: @Sendable (NodePhase) -> Void

    /// `emptyLog`: how to interpret a log in which nothing has ever happened. `logs`: the queue that `logger` writes to, whose
    /// use the node's status shows. `security`: to share it with a gateway. `entered`: told each phase, on any thread, maybe
    /// repeatedly. `version`: the program's. `upgrades`: see `EngineSettings`. Throws if the node is not in the configuration,
    /// or is to rejoin a cluster without other nodes.
    package init(
        configuration: ClusterConfiguration, node: UInt64, dataFolder: String, emptyLog: EmptyLog = .unexplained, logger: Logger,
        security: NodeSecurity? = nil, logs: LogQueue? = nil, others: OtherConnections = .absent,
        version: String = "", upgrades: Bool = false, observer: (any EventObserver)? = nil,
        entered: @escaping @Sendable (NodePhase) -> Void = { _ in }
    ) throws(ConfigurationError) {
        let own = try configuration.node(node)
        guard emptyLog != .lost || configuration.nodes.count > 1 else {
            throw ConfigurationError("node \(node) can't rejoin: it is the only node of cluster \"\(configuration.cluster)\"")
        }
        file = try LiveClusterFile(configuration, own: own)
        var context = try PeerContext(configuration, own: own, security: security)
        context.version = version
        context.upgrades = upgrades
        self.context = context
        self.own = own
        self.emptyLog = emptyLog
        self.logs = logs
        self.others = others
        self.observer = observer
        self.entered = entered
        self.dataFolder = dataFolder
        var logger = logger
        logger[metadataKey: LogKey.node] = "\(node)"
        self.logger = logger
    }

    var configuration: ClusterConfiguration { file.configuration }
    var network: NodeNetwork { file.network }

    /// Nil unless the node is a voter with a log.
    package var history: ClusterHistory? { context.histories.own?.history(of: context.own) }

    /// Takes the nodes of the cluster file as it is now. Returns false if they are the same. Throws `ConfigurationError` if that
    /// needs a restart; nothing changes then.
    package func reloadNodes(from new: ClusterConfiguration) async throws -> Bool {
        await readNotes()
        let voters = context.histories.own?.voters ?? []
        let lacking = voters.filter { voter in !new.nodes.contains { $0.id == voter.rawValue } }
        guard lacking.isEmpty || lacking.count * 2 < voters.count else {
            throw ConfigurationError("it lacks \(lacking.asNodes), without which the voters have no majority")
        }
        guard try await BlockingWork.run({ [self] in try file.replaceNodes(by: new, folder: dataFolder) }) else { return false }
        if !lacking.isEmpty { logger.warning("the cluster file lacks voters", metadata: [LogKey.reason: "\(lacking.asNodes)"]) }
        context.security?.trust(nodes: new.nodes)
        return true
    }

    /// Runs the node. Returns after a graceful shutdown; throws `NodeError` when it can't start or has to stop.
    package func run() async throws {
        let descriptors = try descriptorLimit()
        let noting = Task { await writeNotes() }
        defer { noting.cancel() }
        var lacking: OpeningMark?
        // The folder stays locked between two openings. A new lock could be refused, since a thread that is just ending may
        // still hold the old one.
        var disk: PosixDisk?
        repeat {
            guard let recovered = try await recover(&disk, descriptors, lacking: lacking) else { break }
            lacking = try await serve(recovered, descriptors)
        } while lacking != nil || context.histories.stop != nil
        logger.info("node stopped")
    }

    /// Runs the node until it is asked to stop or fails. If the folder turns out to be an old copy, returns the opening that it
    /// lacks.
    private func serve(_ recovered: RecoveredNode, _ descriptors: Int) async throws -> OpeningMark? {
        let (endings, ending) = AsyncStream.makeStream(of: NodeEnding.self)
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let loop = group.next()
        let relay = InputRelay(loop: loop)
        let disk = DiskWorker(
            log: recovered.log, lastIndex: recovered.lastIndex, repairs: recovered.repairs, folder: dataFolder,
            logger: logger, report: { relay.pass($0) },
            send: { relay.send($1, to: $0) }, noted: { relay.noted($0, $1) }, failed: { ending.yield(.broken($0)) })
        let archive = recovered.archive.map { ArchiveWorker($0, folder: dataFolder, logger: logger) { relay.pass($0) } }
        let (snapshots, details): (SnapshotWorker, DetailsWorker)
        do {
            details = try DetailsWorker(
                recovered.details, folder: dataFolder, cluster: recovered.log.cluster, report: { relay.pass($0) },
                failed: { ending.yield(.broken($0)) })
            snapshots = try snapshotWorker(relay, recovered.log.reserve)
        } catch {
            recovered.log.close()
            try await group.shutdownGracefully()
            throw error
        }
        let backups = BackupServer(
            loop: loop, folder: dataFolder, version: context.version, reserve: recovered.log.reserve,
            details: recovered.details.catalog, logger: logger, ask: { relay.pass($0) }, reply: { relay.reply($1, to: $0) })
        let storage = StorageWorkers(
            disk: disk, snapshots: snapshots, archive: archive, details: details, backups: backups, settings: recovered.settings)
        let node = EngineLoop(
            loop: loop, engine: recovered.takeEngine(), storage: storage,
            connections: ConnectionRegistry(loop: loop, descriptorLimit: descriptors, others: others, logger: logger),
            logger: logger, logs: logs, context: context, ended: { ending.yield($0) })
        relay.connect(node)
        disk.start()
        archive?.start()
        let result: NodeEnding?
        do {
            try await listenForClients(node, group)
            file.observe(since: try await connect(node, group)) { ending.yield(.nodesChanged) }
            try await loop.submit { [observer] in
                node.connections.countDescriptors()
                node.start(observer: observer)
            }.get()
            entered(.serving)
            logger.info(
                "node ready", metadata: [LogKey.cluster: "\(configuration.cluster)", LogKey.address: "\(own.clientAddress)"])
            result = await withGracefulShutdownHandler {
                for await ending in endings {
                    guard case .nodesChanged = ending else { return ending }
                    do {
                        try await connect(node, group)
                    } catch {
                        logger.error("can't connect to the new nodes", metadata: [LogKey.reason: "\(error)"])
                    }
                }
                return nil
            } onGracefulShutdown: {
                ending.yield(.asked)
            }
        } catch {
            _ = try? await stop(node, storage, group)
            throw error
        }
        var isAsked = false
        if case .asked? = result {
            entered(.stopping)
            isAsked = true
        }
        let isFinished = try await stop(node, storage, group, transfersLeadership: isAsked)
        if !isFinished { logger.warning("the disk is still busy: exiting without waiting for it") }
        switch result {
        case .broken(let error)?: throw error
        case .outdated(let opening)?:
            guard isFinished else {
                throw NodeError(.failed, "the disk is not responding, so this node can't reopen its data folder")
            }
            return opening
        case .asked?, .nodesChanged?, .wrongSide?, nil: return nil
        }
    }

    /// The process's limit of open descriptors. Throws if it is too low for a node.
    private func descriptorLimit() throws(NodeError) -> Int {
        let limit = Descriptors.raiseLimit()
        guard limit >= Descriptors.minimum else {
            throw NodeError(
                .usage,
                "the open file limit is \(limit), but a node needs at least \(Descriptors.minimum); raise the limit (ulimit -Hn)")
        }
        logger.info("descriptor limit", metadata: [LogKey.descriptors: "\(limit)"])
        return limit
    }

    /// Recovers the node from its folder, which is repaired first if necessary. Nil if the node was asked to stop meanwhile.
    private func recover(_ locked: inout PosixDisk?, _ descriptors: Int, lacking: OpeningMark?) async throws -> RecoveredNode? {
        var disk = locked.take()
        defer { locked = disk }
        var repairs = RepairStatus()
        var emptyLog = emptyLog
        var lacking = lacking
        var attempts = 0
        while true {
            let now = emptyLog
            let lacked = lacking
            let configuration = configuration
            let found = try await BlockingWork.run { [self] () throws -> NodeRecovery.Found? in
                try NodeOpening.lock(dataFolder, &disk)
                guard let disk else { return nil }
                try checkSide(of: disk)
                entered(.reading)
                if lacked != nil { try SetAside.save(disk, folder: dataFolder, version: context.version, logger: logger) }
                return try NodeOpening.open(
                    configuration, node: NodeID(own.id), on: disk, folder: dataFolder, emptyLog: now, lacking: lacked,
                    upgrades: context.upgrades, logger: logger)
            }
            switch found {
            case nil:
                attempts += 1
                guard attempts < 30 else {
                    throw NodeError(.failed, "out of descriptors or memory for 30 seconds")
                }
                try await Task.sleep(for: .seconds(1))
                // The next attempt closes the files of this one.
                disk = nil
            case .whole(let recovery):
                let origin = FolderOrigin(membership: recovery.log.membership, format: recovery.log.format)
                context.openings.opened(recovery.log.history, met: recovery.log.metOpenings, origin: origin)
                return RecoveredNode(recovery, repairs)
            case .damaged(let repair):
                context.histories.own = repair.nodeHistory(cluster: configuration.cluster)
                context.openings.opened(repair.openings.own, met: repair.openings.met, origin: repair.origin)
                guard try await carryOut(repair, descriptors, nodes: configuration.nodes) else { return nil }
                if repair.state.isDone { logger.info("\(repair.state.outcome)") }
                if repair.state.isBeginning || repair.state.hasJoined { emptyLog = .beginning }
                lacking = repair.state.lacking
                repairs.repairedBlocks += repair.state.status.repairedBlocks
                repairs.repairedSnapshots += repair.state.status.repairedSnapshots
            }
        }
    }

    /// Repairs the data folder, until that is done or the cluster file lists other nodes. Returns false if the node was asked to
    /// stop before.
    private func carryOut(_ repair: FolderRepair, _ descriptors: Int, nodes: [ClusterConfiguration.Node]) async throws -> Bool {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let loop = group.next()
        let node = RepairLoop(
            loop: loop, own: NodeID(own.id), cluster: configuration.cluster, members: nodes, repair: repair,
            connections: ConnectionRegistry(loop: loop, descriptorLimit: descriptors, others: others, logger: logger),
            logger: logger, logs: logs, context: context, archive: configuration.archiveLimits)
        let result: Result<Void, any Error>
        do {
            try await listenForClients(node, group)
            // Create the links before any peer can dial: an accepted stream is handed to its peer's link.
            try await node.loop.submit { [self] in node.start(peerLinks(node, to: nodes), report: entered) }.get()
            try await listenForPeers(node, node.connections, group, context)
            try await node.loop.submit { node.connections.countDescriptors() }.get()
            let (changes, change) = AsyncStream.makeStream(of: Void.self)
            file.observe(since: nodes) { change.yield() }
            let watching = Task { for await _ in changes { node.loop.execute { node.startOver() } } }
            defer { watching.cancel() }
            result = await withGracefulShutdownHandler {
                do {
                    return .success(try await node.whenDone.get())
                } catch {
                    return .failure(error)
                }
            } onGracefulShutdown: {
                node.loop.execute { node.stop() }
            }
        } catch {
            result = .failure(error)
        }
        try await node.loop.submit { node.stop() }.get()
        // Until then, the repair uses the folder.
        _ = try? await node.whenDone.get()
        try await group.shutdownGracefully()
        switch result {
        case .success: return true
        case .failure(is CancellationError): return false
        case .failure(let error as NodeError): throw error
        case .failure(let error as EventLogError) where error.code == .wrongIdentity: throw NodeError(.usage, error.description)
        case .failure(let error): throw NodeError(.failed, "this node can't be repaired: \(error)")
        }
    }

    private func snapshotWorker(_ relay: InputRelay, _ reserve: DiskReserve) throws(NodeError) -> SnapshotWorker {
        do {
            return try SnapshotWorker(
                folder: dataFolder, settings: configuration.engineSettings(), reserve: reserve, logger: logger,
                report: { relay.pass($0) },
                send: { relay.send($1, to: $0) })
        } catch {
            throw NodeError(.usage, "data folder: \(error.description)")
        }
    }

    /// Returns false if the disk has not finished its work in time.
    private func stop(
        _ node: EngineLoop, _ storage: StorageWorkers, _ group: MultiThreadedEventLoopGroup, transfersLeadership: Bool = false
    ) async throws -> Bool {
        // The loop itself may be stuck in a sync.
        guard await BlockingWork.ends(within: .seconds(Self.stopSeconds), storage.disk.stopLending) else { return false }
        if transfersLeadership { try await node.loop.flatSubmit { node.transferLeadership() }.get() }
        try await node.loop.submit { node.stop() }.get()
        let isFinished = await storage.stop(within: .seconds(Self.stopSeconds))
        try await group.shutdownGracefully()
        return isFinished
    }
}
