import BoardRules
import Consensus
import HeapModule
import Jobboard
import NodeEngine
import PeerProtocol
import WireFormat

/// The nodes, the clients and the network between them, in a single thread. Times are in nanoseconds.
struct TestWorld {
    /// A connection between a client's state machine and a node.
    struct Line {
        var conversation: Int
        var connection: UInt64
        var node: Int

        /// The number by which the node knows the connection.
        var number: UInt64 { UInt64(conversation) << 32 | connection }
    }

    enum ScheduledEvent {
        case tick(node: Int)
        case turn(node: Int, incarnation: Int)
        case synced(node: Int, incarnation: Int)
        case peer(to: Int, PeerFrame, via: PeerChannel)
        case transfer(to: Int, from: NodeID, Transfer)
        case connect(Line)
        case greet(Line, ClientHello)
        case request(Line, number: UInt64, Request)
        case reply(Line, number: UInt64, Response)
        case disconnect(Line, JobboardError.Cause)
        case wake(conversation: Int)
    }

    private struct Planned: Comparable {
        var time: Int64
        var order: UInt64
        var happening: ScheduledEvent

        static func < (left: Planned, right: Planned) -> Bool { (left.time, left.order) < (right.time, right.order) }
        static func == (left: Planned, right: Planned) -> Bool { left.order == right.order }
    }

    /// How long a message takes through the network, and how long a disk takes to sync.
    static let delay: Int64 = 200_000
    private static let tick: Int64 = 20_000_000

    let settings: EngineSettings
    var nodes: [TestNode]
    var conversations: [(link: Int, machine: any Conversation)] = []
    /// The lines that are open or being opened, by conversation.
    var lines: [Int: Line] = [:]
    /// The links of clients that are cut off from all nodes.
    var cutLinks: Set<Int> = []
    var skipsSleeps = false
    /// How far the nodes' date is ahead of the clock.
    var skippedMilliseconds: UInt64 = 0
    private(set) var now: Int64
    private var queue = Heap<Planned>()
    private var order: UInt64 = 0
    private var links = 0
    private var seed: UInt64
    private var decided: [@Sendable () -> Void] = []

    init(nodes count: Int, seed: UInt64, now: Int64) {
        let voters = (1...UInt64(count)).map { NodeID($0) }
        var settings = EngineSettings(
            cluster: "test", clientAddresses: Dictionary(uniqueKeysWithValues: voters.map { ($0, Self.address(of: $0)) }))
        // No snapshots: a test's log is short, and so the disks need not store them.
        settings.snapshotBytes = .max
        settings.limits = .withoutFiles
        self.settings = settings
        self.seed = seed
        self.now = now
        nodes = voters.map { TestNode(id: $0) }
        for node in nodes.indices {
            start(node)
            plan(.tick(node: node), after: Self.tick)
        }
    }

    private static func address(of node: NodeID) -> String { "node-\(node):7201" }

    var endpoints: [JobboardClient.Endpoint] { nodes.map { .hostname("node-\($0.id)", port: 7201) } }

    /// The number of the node that leads the latest term; nil if none leads.
    var leader: Int? {
        let leaders = nodes.filter { $0.engine?.ledTerm ?? 0 > 0 }
        return leaders.max { $0.engine?.ledTerm ?? 0 < $1.engine?.ledTerm ?? 0 }.map { Int($0.id.rawValue) }
    }

    mutating func newLink() -> Int {
        links += 1
        return links
    }

    mutating func nextSeed() -> UInt64 {
        seed = seed &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        return seed >> 16
    }

    mutating func plan(_ happening: ScheduledEvent, after delay: Int64) {
        order += 1
        queue.insert(Planned(time: now + delay, order: order, happening: happening))
    }

    mutating func run(until end: Int64) {
        while let next = queue.min, next.time <= end {
            queue.removeMin()
            now = max(now, next.time)
            take(next.happening)
        }
        now = max(now, end)
    }

    mutating func takeDecided() -> [@Sendable () -> Void] {
        defer { decided.removeAll() }
        return decided
    }

    mutating func resumeLater(_ resume: @escaping @Sendable () -> Void) {
        decided.append(resume)
    }

    private mutating func take(_ happening: ScheduledEvent) {
        switch happening {
        case .tick(let node):
            plan(.tick(node: node), after: Self.tick)
            step(node, [.tick])
        case .turn(let node, let incarnation):
            guard nodes[node].incarnation == incarnation else { return }
            nodes[node].isTurnPlanned = false
            step(node, [])
        case .synced(let node, let incarnation): synced(node, incarnation)
        case .peer(let node, let frame, let channel): step(node, [.peer(frame, via: channel)])
        case .transfer(let node, let peer, let transfer): step(node, [.transfer(from: peer, transfer)])
        case .connect(let line): connect(line)
        case .greet(let line, let hello): talk(line) { $0.greeted(hello, on: line.connection, now: $1) }
        case .request(let line, let number, var request):
            guard isOpen(line) else { return }
            if skipsSleeps, case .write(var call, let sending) = request {
                call.command = call.command.skippingSleeps
                request = .write(call, sending)
            }
            step(line.node, [.request(ClientReference(connection: line.number, request: number), request)])
        case .reply(let line, let number, let response):
            talk(line) { $0.received(response, number: number, on: line.connection, now: $1) }
        case .disconnect(let line, let cause): disconnect(line, cause)
        case .wake(let conversation): wake(conversation)
        }
    }
}
