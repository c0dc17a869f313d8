import BoardState
import Consensus
import EventLog
import PeerProtocol
import Testing
import WireFormat

@testable import NodeEngine

/// A follower that learns of a commit together with the next entries syncs and acknowledges these before it applies.
@Suite struct PostponedApplyTests {
    private var engine: Engine
    private let write: LogWrite
    private let moment = Moment(monotonic: 60_000, wall: 1_700_000_060_000)

    /// The follower gets two posts at once, of which the first is committed.
    init() throws {
        var cluster = try ArchiveCluster([nil, nil, nil])
        try cluster.post(0)
        try cluster.pass(200)
        let leader = try #require(cluster.leader)
        let follower = cluster.followers[0]
        let last = cluster.nodes[follower].engine.replica.log.lastIndex
        cluster.nodes[follower].isDown = true
        try cluster.post(1)
        try cluster.post(2)
        engine = cluster.nodes[follower].engine
        let log = engine.replica.log
        let append = AppendEntries(
            term: engine.replica.term, previousIndex: last, previousTerm: log.lastTerm, previousDigest: log.lastDigest,
            commit: last + 1, entries: try cluster.nodes[leader].log.read(from: last + 1, through: last + 2, maxBytes: 1 << 20))
        let frame = PeerFrame(from: NodeID(UInt64(leader + 1)), hearsDatagrams: true, message: .appendEntries(append))
        var inputs = [EngineInput.peer(frame, via: .stream)]
        var effects = [EngineEffect]()
        engine.step(taking: &inputs, at: moment, into: &effects)
        write = try #require(effects.compactMap { if case .persist(let write) = $0 { write } else { nil } }.first)
        try #require(engine.replica.commit == last + 1 && engine.state.index == last && engine.hasPostponedApply)
    }

    private mutating func turn(_ inputs: EngineInput...) -> [EngineEffect] {
        var inputs = inputs
        var effects = [EngineEffect]()
        engine.step(taking: &inputs, at: moment, into: &effects)
        return effects
    }

    @Test mutating func `the acknowledgement leaves first, and the next turn applies`() {
        let effects = turn(.persisted(upTo: write.number))
        #expect(effects.contains { if case .send = $0 { true } else { false } })
        #expect(engine.state.index < engine.replica.commit && engine.hasPostponedApply)
        _ = turn()
        #expect(engine.state.index == engine.replica.commit && !engine.hasPostponedApply)
    }

    @Test mutating func `a request finds the commit applied`() throws {
        let read = Request.read(.job(board: "default", ArchiveCluster.id(1)), fresh: false)
        let effects = turn(.request(ClientReference(connection: 1, request: 99), read))
        let jobs = effects.compactMap { if case .reply(_, .job(let job)) = $0 { job.id } else { nil } }
        #expect(jobs == [ArchiveCluster.id(1)])
    }
}
