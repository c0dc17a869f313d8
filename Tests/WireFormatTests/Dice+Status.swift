import BoardRules
import Consensus
import WireFormat

extension Dice {
    mutating func status() -> NodeStatus {
        let roles: [NodeStatus.Role] = [.follower, .candidate, .leader, .repairing]
        var status = NodeStatus(cluster: text(), node: number(), role: roles[below(4)], term: number())
        status.leader = maybe { $0.number() }
        if let digest = maybe({ Digest(high: $0.next(), low: $0.next()) }) {
            status.snapshotIndex = number()
            status.snapshotDigest = digest
        }
        let numbers: [WritableKeyPath<NodeStatus, UInt64>] = [
            \.lastIndex, \.commit, \.applied, \.position, \.rawBytes, \.storedBytes, \.diskBytes, \.syncs,
            \.syncP99Microseconds, \.unclaimed, \.claimed, \.complete, \.trashed,
            \.repair.missingBlocks, \.repair.unobtainableBlocks, \.repair.repairedBlocks, \.repair.repairedSnapshots,
            \.repair.unreadableSnapshots, \.repair.scrubbedBytes, \.repair.scrubRounds,
        ]
        for path in numbers { status[keyPath: path] = number() }
        status.repair.waitsFor = list { $0.number() }
        status.repair.reason = maybe { $0.text() }
        if below(4) == 0 { status.repair = RepairStatus() }
        status.headroom = DiskHeadroom.allCases[below(4)]
        status.clusterHeadroom = DiskHeadroom.allCases[below(4)]
        status.health.sick = list { HealthStatus.SickNode(node: $0.number(), sickness: Sickness.allCases[$0.below(6)]) }
        status.health.hasHealthyMajority = status.health.sick.isEmpty || coin()
        status.members = list {
            NodeStatus.Member(
                node: $0.number(), clientAddress: $0.text(), reachable: $0.coin(), datagrams: $0.coin(), durable: $0.number())
        }
        status.membership = maybe { $0.membership() }
        status.budgets = list {
            BudgetReading(name: $0.text(), used: $0.number(), limit: $0.number(), refused: $0.number())
        }
        for _ in 0..<below(3) {
            let reason = LeaderChangeReason.allCases[below(LeaderChangeReason.allCases.count)]
            status.leaderChanges.add(LeaderChange(at: number(), term: number(), leader: number(), reason: reason))
            status.commitTimes.add(microseconds: number())
            status.syncTimes.add(microseconds: number())
        }
        status.security = maybe { $0.security() }
        if coin() {
            status.generation = number()
            status.lastBackup = number()
        }
        if coin() {
            status.formats.version = text()
            status.formats.cluster = UInt16(below(4))
            status.formats.folder = UInt16(below(4))
            status.formats.newest = UInt16(below(1 << 16))
        }
        return status
    }
}
