import Consensus

extension SearchWorld {
    /// Creates the world that a search begins with.
    static func start(_ bounds: SearchBounds) throws(Violation) -> SearchWorld {
        var honest = bounds
        honest.diskLies = false
        var world = SearchWorld(bounds: honest)
        switch bounds.start {
        case .empty, .anyStep: break
        case .led: try world.leadOne()
        case .figure8: try world.enterFigure8()
        case .staleLog: try world.leaveStaleLog()
        case .grow: try world.prepareChange(to: [0, 1, 2])
        case .shrink: try world.prepareChange(to: [1])
        case .replace: try world.replaceLeader(until: 2)
        case .rivalChanges:
            try world.replaceLeader(until: 2)
            world.flights = []
            try world.elect(1, by: 2)
        }
        world.spent = Spent()
        world.bounds = bounds
        return world
    }

    /// Makes node 1 leader without any faults. The second heartbeat tells the followers the commit index.
    private mutating func leadOne() throws(Violation) {
        for move in [SearchMove.timeOut(0), .beat(0)] {
            try take(move)
            for _ in 0..<1000 where try !settle([0, 1, 2]) { break }
        }
        precondition(flights.isEmpty, "the nodes still exchange messages")
    }

    /// Node 1 leads, and appends the first entry of a change.
    private mutating func askForChange(to nodes: [Int]) throws(Violation) {
        try leadOne()
        var current = founders
        current.format = .two
        let wanted = nodes.map(Self.id)
        let learners = wanted.filter { !current.isVoter($0) }.map { Configuration.Learner(id: $0, nonce: 1) }
        try step(0, .reconfigure(current.changing(to: wanted, learners: learners)))
    }

    /// Delivers everything, and lets all nodes answer a heartbeat.
    private mutating func settleAll(beat: Bool) throws(Violation) {
        if beat { try step(0, .read(record.ask(at: 0))) }
        for _ in 0..<1000 where try !settle(Array(0..<size)) { break }
    }

    /// The first entry of the change is committed, and the leader knows that all learners are ready.
    private mutating func prepareChange(to nodes: [Int]) throws(Violation) {
        try askForChange(to: nodes)
        for beat in [false, true] { try settleAll(beat: beat) }
    }

    /// Node 4 replaces node 1 without faults, until this entry of the change is on its leader's disk and in flight to the others.
    mutating func replaceLeader(until entry: Int) throws(Violation) {
        defer { spent = Spent() }
        guard entry > 1 else { return try askForChange(to: [1, 2, 3]) }
        try prepareChange(to: [1, 2, 3])
        let phase = [Configuration.Phase.joint, .leaving, .stable][entry - 2]
        for _ in 0..<10 {
            guard let leader = replicas.firstIndex(where: \.isLeader) else { break }
            try take(.change(UInt8(leader)))
            guard replicas[leader].configuration.phase != phase else { return }
            try settleAll(beat: false)
        }
        preconditionFailure("the change does not reach entry \(entry)")
    }

    /// Node 1 led term 1 and node 2 term 2, and each has one entry that is on no other disk. Node 1 now leads term 3, has learned
    /// that node 3's log is empty, and has sent it its first entry.
    private mutating func enterFigure8() throws(Violation) {
        try elect(0, by: 1)
        flights = []
        try elect(1, by: 2)
        flights = []
        for node in [0, 1] as [UInt8] { try take(.crash(node, surviving: 0)) }
        try elect(0, by: 2)
        // Node 2 hears of the new term and keeps its entry, since the AppendEntries to it is lost.
        try deliver(0, to: 1) { if case .heartbeat = $0 { true } else { false } }
        for _ in 0..<2 where disks[1].waitedFor > 0 { _ = try settle([1]) }
        try deliver(0, to: 2) { if case .appendEntries = $0 { true } else { false } }
        try deliver(2, to: 0) { if case .appendEntriesReply = $0 { true } else { false } }
        flights.removeAll { flight in
            guard flight.from == 0, flight.to == 2, case .appendEntries(let append) = flight.message else { return true }
            return append.previousIndex != 0
        }
        precondition(flights.count == 1, "the entry of the earlier term is not in flight")
    }

    /// Node 1 has two entries of term 1 that reached no other node. The others have committed one of term 2. All have restarted.
    private mutating func leaveStaleLog() throws(Violation) {
        try elect(0, by: 1)
        try take(.propose(0))
        _ = try settle([0])
        flights = []
        try elect(1, by: 2)
        for _ in 0..<1000 where try !settle([1, 2]) { break }
        flights = []
        for node in [0, 1, 2] as [UInt8] { try take(.crash(node, surviving: 0)) }
    }

    /// Elects a node with the vote of one other node. Its first entry is then on its disk, and its first messages are in flight.
    private mutating func elect(_ node: Int, by voter: Int) throws(Violation) {
        for _ in 0..<100 where !replicas[node].isLeader {
            if try !settle([node, voter]) { try take(.timeOut(UInt8(node))) }
        }
        precondition(replicas[node].isLeader, "node \(node + 1) was not elected")
        if disks[node].waitedFor > 0 { try take(.complete(UInt8(node), writes: UInt8(disks[node].waitedFor))) }
    }

    /// One step between these nodes: completes a disk's writes, or else delivers the oldest message. False if there is neither.
    private mutating func settle(_ nodes: [Int]) throws(Violation) -> Bool {
        if let node = nodes.first(where: { disks[$0].waitedFor > 0 }) {
            try take(.complete(UInt8(node), writes: UInt8(disks[node].waitedFor)))
        } else if let offset = flights.firstIndex(where: { nodes.contains($0.from) && nodes.contains($0.to) }) {
            try take(.deliver(UInt8(offset)))
        } else {
            return false
        }
        return true
    }

    private mutating func deliver(_ from: Int, to: Int, where fits: (Message) -> Bool) throws(Violation) {
        guard let offset = flights.firstIndex(where: { $0.from == from && $0.to == to && fits($0.message) }) else {
            preconditionFailure("no such message is in flight from node \(from + 1) to node \(to + 1)")
        }
        try take(.deliver(UInt8(offset)))
    }
}
