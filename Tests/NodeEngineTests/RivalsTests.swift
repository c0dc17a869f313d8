import Consensus
import PeerProtocol
import Testing
import WireFormat

struct RivalsTests {
    private static let restore: UInt64 = 9 << 20

    private static func facts(
        _ voters: [UInt64], mark: UInt64 = 7, began: UInt64 = 5000, generation: UInt64 = 0, index: UInt64 = 2,
        isServing: Bool = true
    ) -> PeerFacts {
        var facts = PeerFacts(membership: Digest(high: 0, low: generation), members: [], epoch: 1)
        let history = ClusterHistory(
            cluster: "c", began: began, mark: mark, generation: generation, configuration: index, voters: voters.count)
        var nodeHistory = NodeHistory(history: history, latest: index, voters: voters.map { NodeID($0) })
        nodeHistory.hasCommitted = isServing
        nodeHistory.hasLeader = isServing
        facts.nodeHistory = nodeHistory
        facts.generation = generation
        return facts
    }

    /// What node 1 does after each of these peers has shown the same facts.
    private static func verdicts(
        _ ours: PeerFacts, meets theirs: PeerFacts, of peers: [UInt64] = [2, 3], isDialled: Bool = false,
        knowsBetter: Bool = false, isAtNewAddress: Bool = false, overruled: Set<String> = [], retired: Set<UInt64> = []
    ) -> [String] {
        var rivals = Rivals(of: NodeID(1))
        rivals.overruled = overruled
        rivals.retired = retired
        var encounter = Rivals.Encounter(isDialled: isDialled, knowsBetter: knowsBetter)
        encounter.isAtNewAddress = isAtNewAddress
        return peers.map { peer in
            switch rivals.meet(NodeID(peer), theirs, ours: ours, encounter, now: 0) {
            case .isFine: "fine"
            case .rival: "rival"
            case .stop(let reason, _): reason.rawValue
            }
        }
    }

    private let three = facts([1, 2, 3], index: 9)
    private let leaderless = facts([1, 2, 3], index: 9, isServing: false)
    private let restored = facts([1, 2, 3, 4, 5], generation: restore)

    @Test func `nodes of one history are no rivals, also if one lags or lacks a mark`() {
        #expect(Self.verdicts(Self.facts([1, 2, 3]), meets: three, knowsBetter: true) == ["fine", "fine"])
        #expect(Self.verdicts(Self.facts([1, 2, 3], mark: 0, began: 0), meets: three) == ["fine", "fine"])
        #expect(Self.verdicts(Self.facts([1], index: 12), meets: three) == ["fine", "fine"])
    }

    @Test func `a restore stops an old node that dials it, or that two of its nodes dial`() {
        #expect(Self.verdicts(three, meets: restored, of: [2], isDialled: true) == ["restored"])
        #expect(Self.verdicts(leaderless, meets: restored, of: [2, 2, 3]) == ["rival", "rival", "restored"])
        #expect(Self.verdicts(Self.facts([1]), meets: restored) == ["rival", "restored"])
        #expect(Self.verdicts(restored, meets: three, isDialled: true, knowsBetter: true) == ["rival", "rival"])
    }

    @Test func `machines that are listed by mistake stop no node`() {
        let older = Self.facts([1, 2, 3, 4, 5], mark: 9, began: 1)
        for ours in [three, leaderless, Self.facts([1])] {
            for other in [restored, older] {
                #expect(Self.verdicts(ours, meets: other, of: [4, 5], isDialled: true, knowsBetter: true) == ["rival", "rival"])
            }
            for isDialled in [true, false] {
                #expect(Self.verdicts(ours, meets: restored, isDialled: isDialled, isAtNewAddress: true) == ["rival", "rival"])
            }
            #expect(
                Self.verdicts(ours, meets: Self.facts([4, 5, 6], generation: Self.restore), of: [4, 5]) == ["rival", "rival"])
        }
        #expect(Self.verdicts(three, meets: restored, of: [4, 5]) == ["rival", "rival"])
    }

    @Test func `an old node that has the restore's file stops although it dials too`() {
        var rivals = Rivals(of: NodeID(1))
        let meetings: [(UInt64, Bool)] = [(4, false), (4, true), (5, false)]
        let verdicts = meetings.map { peer, isDialled in
            rivals.meet(NodeID(peer), restored, ours: leaderless, .init(isDialled: isDialled, knowsBetter: false), now: 0)
        }
        #expect(verdicts == [.rival, .rival, .stop(.restored, rival: "7-\(Self.restore)")])
    }

    @Test func `a retired generation stops no node, and stops when it is told`() throws {
        #expect(Self.verdicts(three, meets: restored, isDialled: true, retired: [Self.restore]) == ["rival", "rival"])
        var kept = three
        kept.retired = [Self.restore]
        kept.receiverEntry.hasMoved = true
        #expect(try PeerFacts(kept.extensions) == kept)
        #expect(Self.verdicts(restored, meets: kept, of: [2]) == ["retired"])
        #expect(Self.verdicts(Self.facts([1, 2, 3], generation: Self.restore + 1), meets: kept, of: [2]) == ["rival"])
    }

    @Test func `a restore with one voter, one that has not run, and an overruled one stop nothing`() {
        let idle = Self.facts([2, 3, 4], generation: Self.restore, isServing: false)
        for other in [Self.facts([2], generation: Self.restore), idle] {
            #expect(Self.verdicts(three, meets: other, isDialled: true) == ["rival", "rival"])
        }
        #expect(Self.verdicts(three, meets: restored, isDialled: true, overruled: ["7-\(Self.restore)"]) == ["rival", "rival"])
    }

    @Test func `an emptied sole voter stops, and can't stop the cluster that it has left`() {
        let emptied = Self.facts([1], mark: 9, began: 6000)
        #expect(Self.verdicts(emptied, meets: three, of: [2], knowsBetter: true) == ["second-cluster"])
        #expect(Self.verdicts(emptied, meets: three) == ["rival", "rival"])
        let stray = Self.facts([2], mark: 9, began: 1)
        #expect(Self.verdicts(three, meets: stray, of: [2, 2], isDialled: true, knowsBetter: true) == ["rival", "rival"])
    }

    @Test func `one node of a retired cluster can't stop a new single node`() {
        let new = Self.facts([1], mark: 9, began: 6000)
        let retired = Self.facts([1, 2, 3], isServing: false)
        #expect(Self.verdicts(new, meets: retired, knowsBetter: true) == ["rival", "second-cluster"])
    }

    @Test func `a second cluster with a clock that is behind stops once two peers agree`() {
        let emptied = Self.facts([1], mark: 9, began: 1)
        #expect(Self.verdicts(emptied, meets: three, knowsBetter: true) == ["rival", "second-cluster"])
    }

    @Test func `an old copy of a sole voter stops, and its peers refuse it`() {
        #expect(Self.verdicts(Self.facts([1]), meets: three, of: [2]) == ["old-copy"])
        #expect(Self.verdicts(three, meets: Self.facts([2]), of: [2]) == ["rival"])
    }

    @Test func `rivals are forgotten, and their number is bounded`() {
        var rivals = Rivals(of: NodeID(1))
        for peer: UInt64 in 2...100 {
            _ = rivals.meet(NodeID(peer), three, ours: restored, .init(isDialled: false, knowsBetter: false), now: 0)
        }
        #expect(rivals.all(now: 1000).count == 16 && rivals.all(now: 60_000).isEmpty)
    }
}
