import BoardRules
import Consensus
import EventLog
import Glibc
import Logging
import NIOCore
import NodeEngine
import NodeStorage
import PeerProtocol
import WireFormat

/// A node that is being repaired, on one event loop; `RepairWorker` does what needs the disk. With an empty log, the node first
/// finds out whether the cluster is new or the log was lost. Meanwhile peers can exchange only snapshots and blocks with the
/// node, and clients can ask only for its status.
///
/// `@unchecked`: used on `loop` only, which the entry points check.
final class RepairLoop: PeerListener, ClientListener, @unchecked Sendable {
    let loop: any EventLoop
    let logger: Logger
    let strangers: StrangerLog
    let connections: ConnectionRegistry
    /// The node's side of the handshake with a client.
    let hello: ClientHello
    private let repair: RepairWorker
    /// The node's status as the last step of the repair has left it.
    private var latest: NodeStatus
    /// Messages of peers that wait for the disk.
    private let messages: BudgetMeter
    private let logs: LogQueue?
    private let context: PeerContext
    private let done: EventLoopPromise<Void>
    private var isOver = false
    private(set) var links: [NodeID: PeerLink] = [:]
    private var ticks: Ticks?
    private let clients = ClientTable<RepairLoop>()

    private struct Ticks {
        var timer: RepeatedTask
        let report: (NodePhase) -> Void
        var count = 0
    }

    init(
        loop: any EventLoop, own: NodeID, cluster: String, members: [ClusterConfiguration.Node], repair: FolderRepair,
        connections: ConnectionRegistry, logger: Logger,
        logs: LogQueue? = nil, context: PeerContext, archive: ArchiveStatus = ArchiveStatus()
    ) {
        self.loop = loop
        self.logs = logs
        self.context = context
        self.connections = connections
        hello = ClientHello(cluster: cluster, node: own.rawValue, leader: nil, members: members.map(\.clientAddress))
        latest = NodeStatus(cluster: cluster, node: own.rawValue, role: .repairing, term: 0)
        latest.members = members.map {
            NodeStatus.Member(node: $0.id, clientAddress: $0.clientAddress, reachable: true, datagrams: true, durable: 0)
        }
        latest.repair = repair.state.status
        latest.headroom = repair.headroom
        latest.formats.version = context.version
        latest.formats.folder = repair.format.rawValue
        latest.formats.newest = DataFormat.newest.rawValue
        latest.generation = repair.origin.generation
        latest.archive = archive
        self.repair = RepairWorker(repair, logger: logger)
        messages = BudgetMeter(.peerQuestions, connections.budgets)
        self.logger = logger
        strangers = StrangerLog(logger: logger, budgets: connections.budgets)
        done = loop.makePromise()
    }

    /// Fulfilled when nothing is missing any more, or the cluster turns out to be new. Fails if the disk does. The folder is
    /// closed then, unless the disk hangs while the node stops.
    var whenDone: EventLoopFuture<Void> { done.futureResult }

    /// `report`: told at each tick what the repair waits for.
    func start(_ links: [NodeID: PeerLink], report: @escaping (NodePhase) -> Void) {
        loop.preconditionInEventLoop()
        self.links = links
        let timer = loop.scheduleRepeatedTask(initialDelay: .milliseconds(1), delay: .milliseconds(50)) { [weak self] _ in
            self?.tick()
        }
        ticks = Ticks(timer: timer, report: report)
    }

    private func tick() {
        links.values.forEach { $0.tick() }
        ticks?.count += 1
        ticks?.report(.repairing(waitsFor: latest.repair.waitsFor))
        if let ticks, ticks.count % 20 == 0 { connections.sweep() }
        if context.histories.stop != nil { startOver() }
        if context.agreement.isOwnRemoved { end(.failure(NodeError.removed(hello.node))) }
        if context.openings.origin.isEmpty, let other = context.agreement.otherCluster {
            advance { repair, _ in try repair.heard(of: other) }
        }
        if !isOver { repair.tick { step in self.loop.execute { self.take(step) } } }
    }

    /// Ends the repair early, so that the folder is opened again.
    func startOver() { end(.success(())) }

    /// Ends the repair, whether or not it is complete, and closes all connections.
    func stop() {
        loop.preconditionInEventLoop()
        end(.failure(CancellationError()))
        let deadline = loop.scheduleTask(in: .seconds(Int64(NodeServer.stopSeconds))) { [done, logger] in
            logger.warning("the disk is still busy: exiting without waiting for it")
            done.fail(CancellationError())
        }
        whenDone.whenComplete { _ in deadline.cancel() }
        connections.stopListening()
        for link in links.values { link.stop() }
        links = [:]
        clients.closeAll()
    }

    func meet(_ peer: NodeID, _ facts: PeerFacts, then go: @escaping () -> Void) {
        loop.preconditionInEventLoop()
        context.openings.formats.met(peer, facts)
        if context.openings.origin.isEmpty, !context.upgrades,
            let format = context.openings.formats.tooOldFormat(peers: links.count)
        {
            return end(.failure(NodeError.tooOld("the cluster", format)))
        }
        guard let opening = facts.openings?.newest, !context.openings.hasNoted(peer, opening) else { return go() }
        let go = NIOLoopBound(go, eventLoop: loop)
        advance { repair, _ in
            try repair.meet(peer, opening)
        } then: {
            self.context.openings.noted(peer, opening)
            go.value()
        }
    }

    func lacks(_ opening: OpeningMark, metBy peer: NodeID) {
        loop.preconditionInEventLoop()
        advance { repair, _ in repair.lacks(opening) }
    }

    func receive(_ input: EngineInput) {
        loop.preconditionInEventLoop()
        switch input {
        case .transfer(let peer, let transfer):
            guard messages.take() else { return }
            advance { [messages] in
                defer { messages.giveBack() }
                try $0.receive(transfer, from: peer, now: EngineLoop.now().monotonic, send: $1)
            }
        case .request(let client, let request), .confinedRequest(let client, let request, _): answer(request, client)
        default: break
        }
    }

    /// Requests cost next to nothing here, so their size does not matter.
    func countRequest(bytes: Int) {}
    var takesRequests: Bool { true }
    func wait(_ client: ClientHandler<RepairLoop>) { client.turnCame() }

    // MARK: Clients

    func add(_ client: ClientHandler<RepairLoop>) -> UInt64 {
        loop.preconditionInEventLoop()
        return clients.add(client)
    }

    func remove(client connection: UInt64) {
        loop.preconditionInEventLoop()
        clients.remove(connection)
    }

    /// Answers a request for the status. To any other request the node replies that it does not lead, and closes the connection,
    /// so that the client tries another node. It closes only after all requests that arrived together were answered: otherwise
    /// the client could not know whether the rest had been carried out.
    private func answer(_ request: Request, _ client: ClientReference) {
        if case .read(.status, _) = request {
            clients.reply(client, .status(status))
        } else {
            clients.reply(client, .elsewhere(.notLeader(leader: nil)))
            loop.execute { self.clients.close(client.connection) }
        }
        clients.flush()
    }

    private var status: NodeStatus {
        var status = latest
        status.rivals = context.histories.rivals
        for offset in status.members.indices {
            status.members[offset].reachable = links[NodeID(status.members[offset].node)]?.isOpen ?? true
        }
        status.budgets = connections.readings + [messages.reading]
        if !links.isEmpty { status.budgets.append(PeerLink.reading(links.values, connections.budgets)) }
        if let logs { status.budgets.append(logs.reading) }
        return status
    }

    // MARK: The repair

    /// Queues a step of the repair. `go` is called on the loop when it is done, unless the repair is over then.
    private func advance(_ work: @escaping RepairWorker.Work, then go: @escaping @Sendable () -> Void = {}) {
        guard !isOver else { return }
        repair.run(work) { step in
            self.loop.execute {
                self.take(step)
                if !self.isOver { go() }
            }
        }
    }

    private func take(_ step: RepairWorker.Step) {
        guard !isOver else { return }
        latest.repair = step.status
        latest.headroom = step.headroom
        for (peer, transfer) in step.transfers {
            links[peer]?.send(transfer, from: NodeID(hello.node))
            links[peer]?.flush()
        }
        if let failure = step.failure { return end(.failure(failure)) }
        if let combination = step.combination { run(combination) }
        if step.isDone { end(.success(())) }
    }

    private func run(_ combination: BlockCombination) {
        combination.run { [loop] bytes in
            loop.execute {
                self.advance { try $0.combined(combination.block, bytes, now: EngineLoop.now().monotonic, send: $1) }
                self.logger.log(
                    level: bytes == nil ? .error : .info,
                    bytes == nil
                        ? "a block is corrupt on every node and can't be reconstructed from the copies"
                        : "reconstructed a block that was corrupt on every node",
                    metadata: [LogKey.index: "\(combination.block.index)"])
            }
        }
    }

    private func end(_ result: Result<Void, any Error>) {
        guard !isOver else { return }
        isOver = true
        ticks?.timer.cancel()
        repair.close { [done] in done.completeWith(result) }
    }
}

extension ClusterConfiguration {
    /// A status with only this node's limits. A change of members compares them before the node has joined.
    /// A default counts with its ceiling, since the node will inherit the limit of the one that it replaces.
    var archiveLimits: ArchiveStatus {
        var status = ArchiveStatus()
        for (part, options) in [(ArchivePart.events, journalOptions), (.finished, finishedOptions)] {
            var diagnostics = ArchiveStatus.Diagnostics()
            diagnostics.maxBytes = options?.maxBytes ?? 0
            diagnostics.maxAge = options?.maxAge ?? 0
            status[part].diagnostics = diagnostics
        }
        return status
    }
}
