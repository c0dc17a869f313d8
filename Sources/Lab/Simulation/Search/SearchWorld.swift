import Consensus

/// Three or four replicas, their disks and the messages between them. It is a value, since the search copies it at each branch.
///
/// A crash and the restart are one move: to the others a process that is down looks like one that does nothing. Messages survive
/// the end of their connection, so more orders are possible here than with real streams.
struct SearchWorld: Sendable {
    struct Flight: Sendable {
        var from: Int
        var to: Int
        var message: Message
    }

    /// How much of each bound the path has used.
    struct Spent: Sendable {
        var proposals = 0
        var crashes = 0
        var losses = 0
        var repeats = 0
        var timeouts = 0
        var beats = 0
        var cuts = 0
        var reads = 0
    }

    /// Counts events for the report.
    struct Coverage: Sendable {
        var truncations = 0
        var confirmedReads = 0
        var lossyCrashes = 0
        var returns = 0
    }

    static let maxNodes = 4
    var bounds: SearchBounds
    var replicas: [Replica] = []
    var disks: [SearchDisk]
    /// The repairs of nodes that have lost data.
    var losses: [SearchLoss?]
    var flights: [Flight] = []
    var client = SearchClient()
    var record = SearchRecord()
    var spent = Spent()
    var coverage = Coverage()
    private var clocks: [UInt64]
    /// Seeds the next process, so that no two draw the same nonces.
    private var starts: UInt64 = 0

    init(bounds: SearchBounds) {
        precondition(bounds.terms < SearchRecord.highestTerm, "at most \(SearchRecord.highestTerm - 1) terms are remembered")
        self.bounds = bounds
        let size = bounds.start.nodes
        losses = Array(repeating: nil, count: size)
        disks = Array(repeating: SearchDisk(), count: size)
        clocks = Array(repeating: 0, count: size)
        for node in 0..<size { replicas.append(started(node)) }
    }

    var size: Int { disks.count }
    var founders: Configuration { Configuration(voters: (0..<(bounds.start == .grow ? 1 : 3)).map(Self.id)) }
    static func id(_ node: Int) -> NodeID { NodeID(UInt64(node + 1)) }

    private static let block: [UInt8] = [0]

    private var settings: ReplicaSettings {
        var settings = ReplicaSettings()
        // With a heartbeat interval of 0, each tick of a leader sends one; only ages beyond the election timeout matter.
        settings.heartbeat = 0
        settings.electionTimeout = 10_000
        settings.inFlightBlocks = 2
        settings.cacheBytes = bounds.cacheBytes
        settings.timePassesWithoutClocks = false
        if bounds.appendsAreSingle { settings.appendBytes = 1 }
        return settings
    }

    /// Blocks without content, and a fast digest, since no node forges blocks here.
    private static let blockEncoder = BlockEncoder { draft in
        var hash = CanonicalHash()
        for value in [draft.term, draft.index, UInt64(draft.kind.rawValue), draft.parent.low] { hash.add(value) }
        for byte in draft.payload { hash.add(UInt64(byte)) }
        let high = SearchClient.mark(hash.high, isPayload: draft.kind == .commands && !draft.payload.isEmpty)
        return Entry(
            kind: draft.kind, term: draft.term, index: draft.index, time: draft.time, firstCommand: draft.firstCommand,
            commandCount: draft.commandCount, parent: draft.parent, digest: Digest(high: high, low: hash.low),
            block: draft.kind == .configuration ? draft.payload : block)
    }

    /// The replica of a process that starts with the contents of its disk.
    mutating func started(_ node: Int) -> Replica {
        starts += 1
        let disk = disks[node]
        let committed = disk.entries.prefix(Int(disk.commit)).compactMap(\.configuration).last
        return Replica(
            id: Self.id(node), configuration: committed ?? founders, settings: settings, blockEncoder: Self.blockEncoder,
            hardState: disk.hardState,
            log: ReplicaLog(summaries: disk.entries.map(\.summary), tail: Array(disk.entries.dropFirst(Int(disk.commit)))),
            commit: disk.commit, seed: starts, now: Moment(monotonic: clocks[node], wall: 0))
    }

    /// Makes a move; throws if it violates an invariant.
    mutating func take(_ move: SearchMove) throws(Violation) {
        switch move {
        case .deliver(let offset): try arrive(flights.remove(at: Int(offset)))
        case .repeated(let offset):
            spent.repeats += 1
            try arrive(flights[Int(offset)])
        case .lose(let offset): flights.remove(at: Int(offset))
        case .complete(let node, let writes):
            let number = disks[Int(node)].complete(Int(writes), lying: bounds.diskLies)
            try step(Int(node), .persisted(upTo: number))
        case .timeOut(let node):
            spent.timeouts += 1
            // A leader sends its entries again after one election timeout and steps down after two. Followers wait for at most
            // two.
            clocks[Int(node)] += (replicas[Int(node)].isLeader && !isCoarse ? 1 : 2) * settings.electionTimeout + 1
            try step(Int(node), .tick)
        case .beat(let node):
            spent.beats += 1
            clocks[Int(node)] += 1
            try step(Int(node), .tick)
        case .askAgain(let node):
            spent.beats += 1
            try step(Int(node), .tick)
        case .cut(let node, let peer):
            spent.cuts += 1
            try step(Int(node), .connectionLost(Self.id(Int(peer))))
        case .propose(let node):
            spent.proposals += 1
            try step(Int(node), .propose(kind: .commands, payload: [], commandCount: 1))
        case .read(let node):
            spent.reads += 1
            try step(Int(node), .read(record.ask(at: Int(node))))
        case .sendCopy(let node): client.send(to: Int(node), leading: ledTerm(of: Int(node)), checked: !bounds.turnsBack)
        case .takeCopy(let offset, let answer): try takeCopy(Int(offset), answer)
        case .crash(let node, let surviving): try crash(Int(node), surviving: Int(surviving))
        case .forget(let node, let kept): forget(Int(node), keeping: Int(kept))
        case .hear(let node, let peer): hear(Int(node), from: Int(peer))
        case .comeBack(let node): comeBack(Int(node))
        case .talk(let node, let other): try talk(Int(node), Int(other))
        case .change(let node): try step(Int(node), .tick)
        case .cancel(let node): try step(Int(node), .reconfigure(replicas[Int(node)].configuration.cancelled))
        case .begin(let entry): try replaceLeader(until: Int(entry))
        }
        if isCoarse { try endCoarseMove() }
    }

    mutating func arrive(_ flight: Flight) throws(Violation) {
        // A node under repair ignores Raft messages.
        guard losses[flight.to] == nil else { return }
        try step(flight.to, .message(from: Self.id(flight.from), flight.message))
    }

    private mutating func crash(_ node: Int, surviving: Int) throws(Violation) {
        spent.crashes += 1
        if surviving < disks[node].pending.count { coverage.lossyCrashes += 1 }
        disks[node].crash(surviving: surviving)
        record.forgetReads(of: node)
        replicas[node] = started(node)
        client.forgetMemory(of: node)
        try committed(node)
    }

    mutating func step(_ node: Int, _ input: ReplicaInput) throws(Violation) {
        let before = (term: replicas[node].term, commit: replicas[node].commit, leads: replicas[node].isLeader)
        var outputs: [ReplicaOutput] = []
        replicas[node].step(input, at: Moment(monotonic: clocks[node], wall: 0), into: &outputs)
        replicas[node].checkInvariants()
        if replicas[node].term != before.term || replicas[node].isLeader != before.leads { client.forgetMemory(of: node) }
        guard replicas[node].term >= before.term, replicas[node].commit >= before.commit else {
            throw Violation("node \(node + 1) went back in its term or its commit index")
        }
        if replicas[node].isLeader { try checkLeader(node, isNew: !before.leads) }
        for output in outputs { try take(output, from: node) }
    }

    private mutating func take(_ output: ReplicaOutput, from node: Int) throws(Violation) {
        switch output {
        case .persist(let write):
            disks[node].order(write)
            if write.truncateFrom != nil { coverage.truncations += 1 }
        case .send(let peer, let message):
            if isCoarse, case .heartbeat = message, record.reads.isEmpty, replicas[node].configuration.wanted.isEmpty {
                return
            }
            let flight = Flight(from: node, to: Int(peer.rawValue - 1), message: message)
            try checkPromise(flight)
            flights.append(flight)
        case .load(let peer, let from, _):
            try step(node, .loaded(for: peer, entries: disks[node].readable(from: from)))
        case .committed(let index):
            try committed(node)
            try step(node, .applied(index))
        case .readReady(let read, let index):
            coverage.confirmedReads += 1
            try record.confirm(read, at: index)
        case .readFailed(let read): record.fail(read)
        case .leader, .reconfigured: break
        case .fetchSnapshot, .install: preconditionFailure("a search without snapshots saw one")
        case .halt(let reason): throw Violation("node \(node + 1) halts: \(reason)")
        }
    }

    private mutating func committed(_ node: Int) throws(Violation) {
        let replica = replicas[node]
        try record.commit(
            replica.log, through: replica.commit, term: replica.term, node: node, disks: bounds.checksPromises ? disks : nil,
            inForce: replica.configuration)
    }
}
