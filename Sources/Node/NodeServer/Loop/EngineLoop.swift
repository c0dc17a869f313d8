import Consensus
import BoardState
import Logging
import NIOCore
import NodeEngine
import PeerProtocol
import Transport
import WireFormat

/// Runs the engine on one event loop. Inputs are collected while the loop reads its sockets; then one turn of the engine
/// processes them all, and each connection is flushed once.
///
/// `@unchecked`: used on `loop` only, which the entry points check.
final class EngineLoop: PeerListener, ClientListener, NIOScheduledCallbackHandler, @unchecked Sendable {
    let loop: any EventLoop
    let logger: Logger
    let strangers: StrangerLog
    let connections: ConnectionRegistry
    let peers: PeerPorts
    let clients = ClientTable<EngineLoop>()
    let logs: LogQueue?
    private let ended: @Sendable (NodeEnding) -> Void

    private(set) var turns: EngineTurns
    private(set) var storage: StorageWorkers
    private var clientTurns: ClientTurns<ClientHandler<EngineLoop>>
    private var phase: Phase = []
    private var ticks = Ticks()
    /// Fulfilled when the node may stop: another node leads, or the leadership transfer has failed.
    private var leadershipTransferred: EventLoopPromise<Void>?

    /// What the loop is doing, or is going to do as soon as it can.
    private struct Phase: OptionSet {
        let rawValue: Int
        static let isStopped = Phase(rawValue: 1)
        static let isInTurn = Phase(rawValue: 2)
        static let turnIsScheduled = Phase(rawValue: 4)
        static let deferredTurnIsScheduled = Phase(rawValue: 8)
        static let goOnIsScheduled = Phase(rawValue: 16)
        /// A request or a peer's message has arrived since the last write.
        static let hasReadSockets = Phase(rawValue: 32)
        static let isRemoved = Phase(rawValue: 64)
        static let isAvoided = Phase(rawValue: 128)
    }

    private struct Ticks {
        var timer: NIOScheduledCallback?
        var isCancelled = false
        var count: UInt64 = 0
    }

    /// `ended` is called once this node can't go on.
    init(
        loop: any EventLoop, engine: Engine, storage: StorageWorkers, connections: ConnectionRegistry, logger: Logger,
        logs: LogQueue? = nil, context: PeerContext, ended: @escaping @Sendable (NodeEnding) -> Void
    ) {
        self.loop = loop
        self.storage = storage
        self.connections = connections
        self.logger = logger
        self.logs = logs
        self.ended = ended
        turns = EngineTurns(engine)
        clientTurns = ClientTurns(limit: connections.budgets[.requestBytesPerTurn])
        strangers = StrangerLog(logger: logger, budgets: connections.budgets)
        peers = PeerPorts(context)
        peers.follow(engine.state)
        for offer in peers.formats.offers { turns.add(offer) }
    }

    /// Starts the timer that drives the engine, the links and the periodic checks.
    func start(observer: (any EventObserver)? = nil) {
        loop.preconditionInEventLoop()
        if let observer { turns.observe(with: observer) }
        ticks.timer = try? loop.scheduleCallback(in: .milliseconds(1), handler: self)
    }

    /// A repeated task would make several futures for each tick.
    func handleScheduledCallback(eventLoop: some EventLoop) {
        tick()
        if !ticks.isCancelled { ticks.timer = try? loop.scheduleCallback(in: .milliseconds(10), handler: self) }
    }

    private func tick() {
        receive(.tick)
        storage.follow(turns.engine.diskBudget, expectsGrowth: turns.engine.expectsGrowth)
        ticks.count += 1
        let count = ticks.count
        if count % 20 == 0 {
            storage.disk.addChecks()
            storage.archive?.flush()
            storage.tendBackups()
        }
        if count % 10 == 1 { clients.announce(turns.engine.memberAddresses, history) }
        if count % 10 == 2 { receive(.traffic(bytes: UInt64(exchange(&clients.traffic, with: 0) + peers.takeTraffic()))) }
        if count % 10 == 3 { endRelaysOnceSick() }
        if count % 100 == 0 {
            storage.snapshots.scrub()
            storage.tendMemory(stateBytes: turns.engine.state.machine.accountedBytes)
            if count % 500 == 0 { storage.archive?.writeFinished(isThorough: false) }
            connections.sweep()
        }
        peers.tick()
        if peers.histories.stop != nil, phase.insert(.isStopped).inserted { ended(.wrongSide) }
        if peers.agreement.isOwnRemoved, phase.insert(.isRemoved).inserted { leave() }
    }

    /// Only once, since a client that comes back may have no other way to the leader.
    private func endRelaysOnceSick() {
        guard turns.engine.isAvoided else { return phase.subtract(.isAvoided) }
        if phase.insert(.isAvoided).inserted { connections.endRelays() }
    }

    /// Ends a node that was removed. Its clients first get a moment to reconnect and learn the voters' addresses.
    private func leave() {
        clients.closeAll()
        loop.scheduleTask(in: .seconds(1)) {
            if self.phase.insert(.isStopped).inserted { self.ended(.broken(.removed(self.turns.engine.replica.id))) }
        }
    }

    func stop() {
        loop.preconditionInEventLoop()
        phase.insert(.isStopped)
        ticks.isCancelled = true
        ticks.timer?.cancel()
        ticks.timer = nil
        connections.stopListening()
        clients.closeAll()
        peers.stop()
    }

    // MARK: Leadership

    /// Transfers leadership if this node leads, so that the others need not wait for an election timeout. The future is fulfilled
    /// when the transfer has ended, or after a second.
    func transferLeadership() -> EventLoopFuture<Void> {
        loop.preconditionInEventLoop()
        let promise = loop.makePromise(of: Void.self)
        guard turns.engine.replica.isLeader, leadershipTransferred == nil, !phase.contains(.isStopped) else {
            promise.succeed()
            return promise.futureResult
        }
        leadershipTransferred = promise
        receive(.shutdown)
        loop.scheduleTask(in: .seconds(1)) {
            guard let promise = self.leadershipTransferred else { return }
            self.leadershipTransferred = nil
            promise.succeed()
        }
        return promise.futureResult
    }

    /// The replica aborts a transfer that takes too long, and is then still the leader. So the transfer has ended once it knows a
    /// leader and is not transferring.
    private func finishLeadershipTransfer() {
        guard let promise = leadershipTransferred, !turns.engine.replica.isTransferringLeadership,
            turns.engine.replica.leader != nil
        else { return }
        leadershipTransferred = nil
        promise.succeed()
    }

    // MARK: Peers

    var links: [NodeID: PeerLink] { peers.links }

    func meet(_ peer: NodeID, _ facts: PeerFacts, then go: @escaping () -> Void) {
        loop.preconditionInEventLoop()
        receive(peers.formats.met(peer, facts))
        guard let opening = peers.meetings.meet(peer, facts, then: go) else { return go() }
        storage.disk.add([.meet(peer, opening)])
    }

    /// Called when the opening of a node's folder is durably noted on this node's disk. Continues the handshakes that waited for
    /// that, or tells the peers how old this node's own folder has grown.
    func noted(_ peer: NodeID, _ opening: OpeningMark) {
        loop.preconditionInEventLoop()
        guard peer != turns.engine.replica.id else {
            peers.meetings.grewOlder()
            return receive(.grewOlder(opening))
        }
        for go in peers.meetings.noted(peer, opening) { go() }
    }

    func lacks(_ opening: OpeningMark, metBy peer: NodeID) {
        loop.preconditionInEventLoop()
        // Send nothing more: the log and the vote of this node are out of date.
        guard phase.insert(.isStopped).inserted else { return }
        logger.warning(
            "this node's data folder is an old copy: a peer has seen a newer state", metadata: [LogKey.peer: "\(peer)"])
        ended(.outdated(opening))
    }

    /// Sends blocks and chunks of snapshots at once, outside of turns.
    func send(_ transfer: Transfer, to peer: NodeID) {
        loop.preconditionInEventLoop()
        if !phase.contains(.isStopped) { peers.sendNow(transfer, to: peer) }
    }

    // MARK: Clients

    func add(_ client: ClientHandler<EngineLoop>) -> UInt64 {
        loop.preconditionInEventLoop()
        let connection = clients.add(client)
        receive(.connectionOpened(connection))
        return connection
    }

    func remove(client connection: UInt64) {
        loop.preconditionInEventLoop()
        clients.remove(connection)
        receive(.connectionClosed(connection))
    }

    /// Answers a client at once, outside of turns.
    func reply(_ response: Response, to client: ClientReference) {
        guard !phase.contains(.isStopped) else { return }
        clients.reply(client, response)
        clients.flush()
    }

    /// A snapshot was fetched, and its state may replace the node's. To free the old state of a million jobs takes a good part of
    /// a second, so another thread does that.
    func receive(fetched input: EngineInput) {
        let former = FormerState(turns.engine.state)
        receive(input)
        turn()
        storage.snapshots.free(former)
    }

    func countRequest(bytes: Int) {
        clientTurns.add(bytes: bytes)
        clients.traffic += bytes
    }

    var takesRequests: Bool { clientTurns.takesRequests }

    func wait(_ client: ClientHandler<EngineLoop>) {
        clientTurns.wait(client)
        scheduleTurn()
    }

    // MARK: Turns

    /// Queues an input for the next turn. The first input schedules the turn, which runs after everything that the loop is
    /// reading now.
    func receive(_ input: EngineInput) {
        loop.preconditionInEventLoop()
        guard !phase.contains(.isStopped) else { return }
        switch input {
        case .request, .confinedRequest, .peer: phase.insert(.hasReadSockets)
        default: break
        }
        turns.add(input)
        if turns.isFull, !phase.contains(.isInTurn) { return turn() }
        scheduleTurn()
    }

    /// Schedules a turn after everything that the loop is doing now.
    private func scheduleTurn() {
        guard phase.insert(.turnIsScheduled).inserted else { return }
        loop.execute {
            self.phase.remove(.turnIsScheduled)
            self.clientTurns.roundEnded()
            self.turn()
            if self.clientTurns.hasWaiting { self.scheduleGoOn() }
        }
    }

    /// Lets waiting clients continue after the sockets were read. To be called at the end of a turn: a timer that was set before
    /// it might be due already, and would run before the sockets are read.
    private func scheduleGoOn() {
        guard !phase.contains(.isStopped), phase.insert(.goOnIsScheduled).inserted else { return }
        loop.executeAfterSockets {
            self.phase.remove(.goOnIsScheduled)
            while let client = self.clientTurns.next() { client.turnCame() }
        }
    }

    /// Schedules a turn for the work that the last one deferred. The sockets are read first, so that the node keeps hearing peers
    /// and clients however long the work takes.
    private func scheduleDeferred() {
        guard phase.insert(.deferredTurnIsScheduled).inserted else { return }
        loop.executeAfterSockets {
            self.phase.remove(.deferredTurnIsScheduled)
            self.turn()
        }
    }

    private func turn() {
        guard !phase.contains(.isStopped), turns.isDue else { return }
        phase.insert(.isInTurn)
        defer { phase.remove(.isInTurn) }
        repeat {
            var effects = turns.run(at: Self.now())
            carryOut(&effects)
            turns.reuse(&effects)
        } while submitToDisk() || turns.hasPostponedApply && !phase.contains(.isStopped)
        finishLeadershipTransfer()
        if turns.hasDeferredWork { scheduleDeferred() }
    }

    private func carryOut(_ effects: inout [EngineEffect]) {
        var halt: String?
        effects.lendEach { if case .halt(let reason) = $0, halt == nil { halt = reason } }
        if let halt {
            // Neither send nor write anything of this turn: it was computed from an invalid state.
            phase.insert(.isStopped)
            return ended(.broken(NodeError(halt: halt, of: turns.engine.replica.id, isAlone: peers.links.isEmpty)))
        }
        // The peers come first, so that they work while the answers are encoded.
        effects.lendEach { peers.carryOut($0) }
        peers.flush()
        effects.lendEach { effect in
            switch effect {
            case .reply(let client, .status(let status)): clients.reply(client, .status(completed(status)))
            case .reply(let client, let response): clients.reply(client, response)
            case .notice(let notice):
                if case .members = notice { peers.follow(turns.engine.state) }
                if case .tooOldToLead(let format) = notice, phase.insert(.isStopped).inserted {
                    ended(.broken(.tooOld("the cluster", format)))
                }
                NoticeLog(logger: logger).write(notice)
            case .persist, .load, .answer, .takeSnapshot, .computeDigest, .archive, .openSnapshot, .storeChunk, .finishSnapshot,
                .repair, .combine, .release, .eraseLog, .meet, .backup, .raiseFolder, .details:
                storage.carryOut(effect)
            case .send, .transfer, .halt: break
            }
        }
        turns.passEvents()
        clients.flush()
    }

    /// The disk comes last in a turn, since it may sync on this thread. Returns true if it has, and another turn is due at once.
    private func submitToDisk() -> Bool {
        guard storage.hasWork else { return false }
        // That turn comes without a look at the sockets. So writes that follow from each other, such as a single node's bulk
        // steps, go to the disk's thread.
        let hasReadSockets = phase.remove(.hasReadSockets) != nil
        guard let number = storage.submit(mayBlock: !turns.takeIsBusy() && hasReadSockets) else { return false }
        turns.add(.persisted(upTo: number))
        return !turns.engine.awaitsFollowers
    }
}
