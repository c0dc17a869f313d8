import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine

extension SimulatedCluster {
    /// Losing any minority of the disks loses no job: a majority of the voters has the details of each one on its disk, in a
    /// closed file or in an entry that a start would replay. A disk that is damaged or wiped is one of that minority until it is
    /// refilled, so it counts as having them. A full disk is no excuse.
    ///
    /// Called whenever a node may have given up a copy, and when the voters change.
    func checkMajorityHasDetails() throws {
        let machine = checker.reference.state.machine
        // An operator may then let the only holder go.
        guard machine.largeDetailsBytes > 0, plan.memberChangeEvery == 0 || !checker.mayHaveLostDetails else { return }
        let configuration = checker.members.committed
        let voters = nodes.indices.filter { configuration.isVoter(nodes[$0].id) }
        var filed: [Int: Set<UInt64>] = [:]
        for key in machine.detailsReferences.map(\.key) {
            guard let index = checker.reference.details.entries[key] else { throw Violation("no entry has set details \(key)") }
            var holders = voters.filter { node in
                nodes[node].isDamaged
                    || index > nodes[node].details.replaysAfter
                        && nodes[node].truth.holds(checker.committed[Int(index) - 1], at: index)
            }
            func areEnough() -> Bool { MembersCheck.isQuorum(of: configuration, holders.map { nodes[$0].id }.contains) }
            for node in voters where !holders.contains(node) && !areEnough() {
                if filed[node] == nil { filed[node] = try nodes[node].durableDetails(of: setup) }
                if filed[node]?.contains(key) == true { holders.append(node) }
            }
            guard areEnough() else {
                throw Violation("the details of position \(key) are on the disks of \(holders.map { nodes[$0].id }) alone")
            }
        }
    }

    /// The node's log on disk may begin later than before.
    mutating func noteShorterLog(at node: Int) throws {
        guard let base = nodes[node].log?.base.index, base > nodes[node].details.replaysAfter else { return }
        nodes[node].details.replaysAfter = base
        try checkMajorityHasDetails()
    }
}

extension SimulatedNode {
    /// The keys of the records that would survive a loss of power.
    func durableDetails(of setup: ClusterSetup) throws -> Set<UInt64> {
        let disk = disk.copy()
        let cluster = BlockCodec.clusterTag(setup.settings.cluster)
        disk.crash { _ in .old }
        return try DetailsFile.numbers(on: disk).reduce(into: []) { keys, number in
            keys.formUnion(try DetailsFile(number, on: disk, cluster: cluster, reading: .index).copies.map(\.key))
        }
    }
}
