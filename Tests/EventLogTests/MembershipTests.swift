import Consensus
import DiskSimulation
import Testing

@testable import EventLog

/// The membership that a folder records.
@Suite struct MembershipTests {
    private static let three = Membership(voters: [3, 1, 2])

    private static func refusal(_ disk: SimulatedDisk, _ membership: Membership) -> EventLogError? {
        do throws(EventLogError) {
            try EventLog.open(on: disk, identity: me, membership: membership, options: small).0.close()
            return nil
        } catch {
            return error
        }
    }

    @Test func `in format 2 a folder keeps its founders and the openings of later peers`() throws {
        let disk = SimulatedDisk()
        let log = try EventLog.open(on: disk, identity: me, membership: Self.three, options: small).0
        try log.append([LogWrite(number: 0, hardState: HardState(term: 1, vote: nil), truncateFrom: nil, entries: [], commit: 0)])
        try log.raise(to: .two)
        for node in 2...80 as ClosedRange<UInt64> { try log.meet(node, OpeningMark(number: UInt32(node), chance: 1)) }
        let met = log.metOpenings
        #expect(met[2]?.number == 2 && met[4] == nil && met[80]?.number == 80)
        log.close()
        let other = Membership(voters: [1, 79, 80, 81])
        let reopened = try EventLog.open(on: disk, identity: me, membership: other, options: small).0
        #expect(reopened.membership == Self.three && reopened.metOpenings == met)
        reopened.close()
        try disk.remove("superblock")
        let rebuilt = try EventLog.open(on: disk, identity: me, membership: other, options: small).0
        #expect(rebuilt.membership == Self.three && rebuilt.format == .two)
    }

    @Test(arguments: [[1], [1, 2], [1, 2, 4], [1, 2, 3, 4, 5]] as [[UInt64]])
    func `a folder is refused under another membership, and nothing in it is changed`(other: [UInt64]) throws {
        let disk = SimulatedDisk()
        // Until the node takes part, its file may be corrected.
        #expect(Self.refusal(disk, Membership(voters: [1, 7, 8])) == nil && Self.refusal(disk, Self.three) == nil)
        try EventLog.open(on: disk, identity: me, membership: Self.three, options: small, begins: true).0.close()
        let superblock = disk.contents("superblock")
        let writes = disk.counters.writes
        let error = Self.refusal(disk, Membership(voters: other))
        #expect(error?.code == .wrongMembership)
        #expect(error?.description.hasPrefix("it belongs to a cluster of nodes 1, 2, 3, but this node's cluster file") == true)
        #expect(disk.contents("superblock") == superblock && disk.counters.writes == writes)
        #expect(Self.refusal(disk, Self.three) == nil)
    }

    @Test func `a folder remembers that its cluster is new until its node takes part`() throws {
        let disk = SimulatedDisk()
        let (log, first) = try open(disk)
        #expect(!first.isClusterNew && !first.isMember)
        try log.noteNewCluster()
        log.close()
        let (again, later) = try open(disk)
        again.close()
        #expect(later.isClusterNew && !later.isMember)
        let (begun, last) = try EventLog.open(on: disk, identity: me, options: small, begins: true)
        begun.close()
        #expect(last.isMember && !last.isClusterNew)
    }

    @Test func `a folder without a membership takes the first one it is opened with, in both copies`() throws {
        let disk = SimulatedDisk()
        try open(disk).0.close()
        #expect(Self.refusal(disk, Self.three) == nil)
        for slot: UInt64 in [0, 1] {
            let copy = SimulatedDisk()
            try open(copy).0.close()
            #expect(Self.refusal(copy, Self.three) == nil)
            copy.flipBit(3, ofByte: slot * 4096 + 50, in: "superblock")
            #expect(Self.refusal(copy, Membership(voters: [1]))?.code == .wrongMembership)
        }
    }

    /// Made by an independent program from the description of the format.
    @Test func `the digest has these bytes`() {
        let digest = Self.three.digest(cluster: BlockCodec.clusterTag("test"))
        #expect("\(digest)" == "269b6c66454d55012c2a82dc08409637")
        #expect(digest != Membership(voters: [1, 2]).digest(cluster: BlockCodec.clusterTag("test")))
        #expect(digest != Self.three.digest(cluster: BlockCodec.clusterTag("other")))
    }
}
