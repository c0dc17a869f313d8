import Consensus
import DiskSimulation
import EventLog
import BoardRules
import NodeEngine
import WireFormat

/// A whole cluster in one thread, over a simulated disk, network and clock.
///
/// Everything behind the engine's inputs and effects is simulated. The engine itself and recovery are the real code. Time, random
/// choices and order depend on the seed alone. A run begins with faults. Then all faults end, and the cluster must elect a
/// leader, agree, and finish all jobs. Finally the linearizability checker looks at the clients' history.
package struct SimulatedCluster {
    enum Phase {
        case faulty
        /// Faults have ended, and clients begin no new operations.
        case healing
        /// Clients finish the remaining jobs.
        case draining
    }

    /// The length of the phase with faults.
    package enum Length: Sendable, Equatable {
        case milliseconds(UInt64)
        case steps(UInt64)
    }

    let setup: ClusterSetup
    package let plan: FaultPlan
    var random: SplitMix64
    var queue = EventQueue()
    /// In microseconds.
    var time: UInt64 = 0
    var phase = Phase.faulty
    var nodes: [SimulatedNode]
    var network = SimulatedNetwork()
    var faults = FaultRecord()
    var clients: [SimulatedClient]
    var watchers = WatcherTable()
    /// Clients that try to overload the nodes.
    var hostile: HostileClients
    var checker: ClusterChecker
    package internal(set) var report: SimulationReport
    var trace = Trace()

    /// The clients' operations so far.
    package var history: [Operation] { checker.record.history }

    /// `plan`: replaces the plan that is drawn from the seed.
    package init(seed: UInt64, nodes count: Int, plan given: FaultPlan? = nil) {
        let plan = given ?? FaultPlan(seed: seed)
        self.init(seed: seed, nodes: count, plan: plan, workload: Workload(seed: seed, plan: plan)) { _ in }
    }

    init(seed: UInt64, nodes count: Int, plan: FaultPlan, workload: Workload, adjust: (inout ClusterSetup) -> Void) {
        precondition((1...15).contains(count), "a simulated cluster has 1 to 15 nodes, not \(count)")
        var random = SplitMix64(seed: seed)
        self.plan = plan
        var setup = ClusterSetup(nodes: count, workload: workload, plan: plan, &random)
        if workload.hasSmallDetailsFiles {
            var sizes = SplitMix64(seed: seed, for: "sizes of details")
            setup.settings.drawSmallDetails(&sizes)
        }
        adjust(&setup)
        self.setup = setup
        hostile = HostileClients(seed: plan.hostility ^ seed)
        nodes = []
        // An upgrade may have begun already, but not on this node.
        let last = setup.voters[Int(random.below(UInt64(count)))]
        for voter in setup.voters {
            var node = Self.node(voter, file: setup.voters, seed: seed, plan, workload, &random)
            if plan.upgradeEvery == 0 || plan.hasOldData || voter == last || random.below(3) == 0 {
                node.installed.formats = plan.firstProgram
            }
            nodes.append(node)
        }
        clients = (0..<4).map { SimulatedClient(number: $0, target: $0 % count) }
        for client in clients.indices {
            if workload.hasNames { clients[client].choices.names = SplitMix64(seed: random.next()) }
            if workload.hasSettings { clients[client].choices.board = SplitMix64(seed: random.next()) }
            if workload.hasBulk { clients[client].bulk.random = SplitMix64(seed: random.next()) }
            if workload.hasFlow { clients[client].choices.flow = SimulatedFlow(seed: random.next()) }
            if workload.hasResults { clients[client].choices.results = SimulatedResults(seed: random.next()) }
            if workload.hasWorkflows {
                clients[client].choices.workflows = SimulatedWorkflows(seed: random.next(), isOld: client == 0)
            }
            if workload.hasConversations {
                clients[client].choices.chats = SimulatedChats(seed: random.next())
                watchers.readers.append(SimulatedReader(random: SplitMix64(seed: random.next())))
            }
            if workload.hasIdempotencyKeys { clients[client].idempotency.random = SplitMix64(seed: random.next()) }
            if workload.hasExchanges {
                clients[client].choices.exchanges = SimulatedExchanges(random: SplitMix64(seed: random.next()))
            }
        }
        checker = ClusterChecker(limits: setup.settings.limits, clients: clients.count, founders: setup.voters)
        report = SimulationReport(seed: seed)
        self.random = random
        if workload.hasSessions { drawSessions() }
        for node in nodes {
            if node.clock.skew != Int64(plan.clocksAhead) { report.coverage.add(.skewedClocks) }
            if node.clock.rate != 1000 { report.coverage.add(.driftingClocks) }
        }
        if plan.delay > Self.slow { report.coverage.add(.slowNetworks) }
        if plan.lateStarts > 0 { report.coverage.add(.lateStarts) }
        if plan.smallBudgets > 0 { report.coverage.add(.smallBudgets) }
        if plan.syncTime > Self.slow { report.coverage.add(.slowDisks) }
    }

    static func node(
        _ id: NodeID, file: [NodeID], seed: UInt64, _ plan: FaultPlan, _ workload: Workload, _ random: inout SplitMix64
    ) -> SimulatedNode {
        var node = SimulatedNode(
            id: id, archive: SimulatedArchive(workload, seed: seed, node: id), details: SimulatedDetails(seed: seed, node: id))
        if workload.memoryScale > 0 { node.installed.memoryBytes = workload.memoryScale * ((9 + random.below(12)) << 10) }
        let skew = plan.clockSkew
        let drift = plan.clockDrift
        if skew > 0 { node.clock.skew = Int64(random.below(2 * skew)) - Int64(skew) }
        if drift > 0 { node.clock.rate = 1000 - drift + random.below(2 * drift) }
        node.clock.skew += Int64(plan.clocksAhead)
        node.installed.file = file
        return node
    }

    /// Delays above this count as slow, in microseconds.
    private static let slow: UInt64 = 1000

    /// Runs `milliseconds` with faults, then ends them and checks the result. Throws the first violation.
    package mutating func run(milliseconds: UInt64) throws -> SimulationReport {
        try run(.milliseconds(milliseconds))
    }

    mutating func planStarts() {
        var starts = SplitMix64(seed: report.seed ^ plan.lateStarts)
        for node in nodes.indices {
            let delay = plan.lateStarts > 0 ? 1000 * starts.below(plan.lateStarts) : 0
            queue.plan(.start(node: node), at: random.below(1000) + delay)
            queue.plan(.tick(node: node), at: 1000 + random.below(10_000))
        }
    }

    /// Runs `length` with faults, then ends them and checks the result. Throws the first violation.
    package mutating func run(_ length: Length) throws -> SimulationReport {
        planStarts()
        for client in clients.indices { queue.plan(.clientTurn(client), at: 5000 + random.below(5000)) }
        for client in clients.indices where clients[client].owning != nil { queue.plan(.heartbeatTurn(client), at: 10_000) }
        for watcher in watchers.all.indices { queue.plan(.watchTurn(watcher), at: 5000 + random.below(500_000)) }
        for reader in watchers.readers.indices { queue.plan(.readerTurn(reader), at: 10_000) }
        for fault in Fault.allCases { planFault(fault) }
        if plan.clocksAhead > 0 { queue.plan(.correctClocks, at: 500_000 + 1000 * (plan.clocksAhead / 60 % 4000)) }
        if plan.hostility > 0 { queue.plan(.hostileTurn, at: 20_000) }
        if plan.oldCopyEvery > 0 { for node in nodes.indices { queue.plan(.growth(node: node), at: Self.growthPause) } }
        switch length {
        case _ where plan.sicknessTrial > 0 && nodes.count >= 3: try runSicknessTrial()
        case .milliseconds(let milliseconds): try advance(until: milliseconds * 1000)
        case .steps(let steps): while report.steps < steps { try advance(until: time) }
        }
        try heal()
        if plan.sicknessTrial > 0 { try checkRecovery() }
        report.committedEntries = nodes[inService[0]].engine!.replica.commit
        report.posted = checker.record.postedJobs.count
        for node in nodes { report.coverage.add(.segmentRolls, max(0, node.segments - 1)) }
        return report
    }

    /// Takes at least one event, and all events until `end`, in microseconds.
    mutating func advance(until end: UInt64) throws {
        while let (at, happening) = queue.next() {
            time = max(time, at)
            report.steps += 1
            report.simulatedMilliseconds = time / 1000
            try take(happening)
            if time >= end { return }
        }
    }

    private mutating func take(_ happening: ScheduledEvent) throws {
        switch happening {
        case .tick(let node):
            queue.plan(.tick(node: node), at: time + 10_000)
            try step(node, [.tick])
            // Each node connects to all others, as real nodes do.
            for other in nodes.indices where other != node && nodes[node].isUp && nodes[other].installed.isInService {
                _ = haveMet(node, other)
            }
            try lookAtStreams(to: node)
            if nodes[node].lacksSpace { try checkFreeSpace(at: node) }
            if plan.fullDiskEvery > 0 { try reportFullDisk(at: node) }
        case .deferredTurn(let node):
            nodes[node].isTurnPlanned = false
            try step(node, [])
        case .arrival(let to, let from, let bytes, let channel, let stream):
            try arrive(bytes, from: from, to: to, channel, stream)
        case .flow(let to, let from, let stream): try flow(from: from, to: to, stream)
        case .syncDone(let node, let incarnation, let sync):
            try finishSync(node, incarnation, sync)
        case .reportMissingBlocks(let node, let incarnation): try reportMissingBlocks(node, incarnation: incarnation)
        case .repairTick(let node, let incarnation): try tickRepair(node, incarnation: incarnation)
        case .combine(let node, let incarnation, let work): try combine(work, at: node, incarnation: incarnation)
        case .snapshotWork(let node, let incarnation, let work):
            try perform(work, at: node, incarnation: incarnation)
        case .request(let node, _, _, let bytes, let connection):
            let inputs = try requests(in: bytes, on: connection)
            guard case .request(let reference, let request) = inputs.last else { return }
            // A paused process finds the request in its socket later.
            if time < nodes[node].faults.pausedUntil, nodes[node].isRunning {
                return queue.plan(happening, at: nodes[node].faults.pausedUntil)
            }
            checker.freshReads.asked(request, reference, at: node, committed: checker.committed.count)
            try step(node, [.connectionOpened(connection)] + inputs)
        case .archive(let node, let incarnation, let task): try perform(task, at: node, incarnation: incarnation)
        case .details(let node, let incarnation, let lane): try carryOut(lane, at: node, incarnation: incarnation)
        case .reply(let client, let number, let bytes):
            let (_, response) = try bytes.withUnsafeBytes { try ClientCodec.decodeResponse($0) }
            try takeReply(client, number, response)
        case .clientTurn(let client): clientTurn(client)
        case .heartbeatTurn(let client): beat(client)
        case .watchTurn(let watcher): try watchTurn(watcher)
        case .watchReply(let watcher, let connection, let bytes):
            let (_, response) = try bytes.withUnsafeBytes { try ClientCodec.decodeResponse($0) }
            try takeWatchReply(watcher, connection, response)
        case .readerTurn(let reader): try readerTurn(reader)
        case .hostileTurn: try hostileTurn()
        case .growth(let node): try growOlder(node)
        case .greeting(let node, let other): try greet(node, other)
        case .disconnect(let node, let connection): try disconnect(connection, at: node)
        case .start(let node): if !nodes[node].isUp, !nodes[node].folder.isRefused { try start(node) }
        case .kill(let node): try loseProcess(node, withPower: false)
        case .spaceRestored(let node): nodes[node].disk.capacity = .max
        case .endScarcity(let node): nodes[node].disk.asksUntilScarce = nil
        case .restore(let node): if nodes[node].folder.isRefused { try restore(node) }
        case .heal(let link): network.cutLinks.remove(link)
        case .healDatagrams(let link): network.cutDatagrams.remove(link)
        case .healStream(let link): network.cutStreams.remove(link)
        case .correctClocks: correctClocks()
        case .fault(let fault): try take(fault)
        }
    }

    /// Adds values to the run's hash (FNV-1a).
    mutating func note(_ values: UInt64...) {
        for value in values { report.hash = (report.hash ^ value) &* 0x0100_0000_01b3 }
    }

    /// Keeps descriptions of the last events from now on. Changes nothing else.
    package mutating func keepTrace() { trace.turnOn() }

    /// The last events; empty unless `keepTrace` was called.
    package var lastEvents: [String] { trace.last }
}
