import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage
import WireFormat

/// Faults of the nodes' archives, and what operators do about them.
extension SimulatedCluster {
    /// It stays open, since answers about the archive may come in a later turn.
    static let maintenanceConnection = operatorConnection - 1

    mutating func strikeArchive(of node: Int) throws {
        guard setup.workload.hasJournals, checker.reference.state.machine.archive.count == ArchivePart.allCases.count else {
            return
        }
        switch random.below(10) {
        case 0, 1: stallArchives()
        case 2:
            nodes[node].archive.disk.failNext(random.below(2) == 0 ? .write : .sync)
            trace.note(time, "a call on the archive of node \(nodes[node].id) will fail")
        case 3...6 where setup.workload.hasShortArchives:
            for other in nodes.indices where other == node || random.below(3) == 0 {
                shorten(other, for: random.below(3_000_000))
            }
        case 7: try maintain(node)
        default: try loseArchive(of: node)
        }
    }

    /// Often most nodes at once.
    private mutating func stallArchives() {
        for node in nodes.indices where random.below(3) > 0 {
            let duration = 1 + random.below(random.below(3) == 0 ? 3_000_000 : 500_000)
            nodes[node].archive.queues.stalledUntil = max(nodes[node].archive.queues.stalledUntil, time + duration)
            plan(.work, at: node, after: duration)
            trace.note(time, "the archive of node \(nodes[node].id) hangs until \((time + duration) / 1000) ms")
        }
    }

    /// Leaves little or no space on the disk of a node's archive.
    mutating func shorten(_ node: Int, for duration: UInt64) {
        let disk = nodes[node].archive.disk
        disk.capacity = disk.usedSpace / (1 + random.below(2)) + random.below(8 << 10)
        nodes[node].archive.shortUntil = time + duration
        checker.discards.nodes[node, default: .init()].wasShort = true
        plan(.endShortage, at: node, after: duration)
        trace.note(time, "the archive of node \(nodes[node].id) is short of space until \((time + duration) / 1000) ms")
    }

    mutating func endArchiveFaults(at node: Int) {
        nodes[node].archive.disk.capacity = .max
        nodes[node].archive.disk.forgetFailures()
        nodes[node].archive.queues.stalledUntil = 0
        plan(.work, at: node, after: 1)
    }

    /// Damages a file of the node's archive, or gives it a new disk. A minority's loss is one that other voters can make up for.
    private mutating func loseArchive(of node: Int) throws {
        guard let own = nodes[node].archive.service else { return }
        let voters = nodes.indices.filter { $0 != node && checker.members.committed.finalVoters.contains(nodes[$0].id) }
        var only = PerPart(own.readable)
        for other in voters where !nodes[other].archive.disk.isCorrupt {
            let archive = nodes[other].archive
            guard let service = archive.service, archive.disk.capacity == .max else { continue }
            if !archive.queues.isSyncing, !archive.disk.isToFail(.sync) {
                _ = service.carryOut(.sync)
                try noteDurable(at: other)
            }
            let durable = try archive.durable()
            for part in ArchivePart.allCases { only[part].subtract(durable[part].intersection(service.readable(part))) }
        }
        guard only == PerPart(all: RangeSet()) else { return }
        for part in ArchivePart.allCases { checker.discards.taken[part].formUnion(own.readable(part)) }
        let disk = nodes[node].archive.disk
        let files = try disk.list().sorted().filter { disk.contents($0)?.isEmpty == false }
        if random.below(2) == 0, let file = files.randomElement(using: &random) {
            report.coverage.add(.archivesDamaged)
            trace.note(time, "\(file) of node \(nodes[node].id) is damaged")
            disk.flipBit(Int(random.below(8)), ofByte: random.below(UInt64(disk.contents(file)?.count ?? 1)), in: file)
        } else {
            report.coverage.add(.archivesEmptied)
            trace.note(time, "node \(nodes[node].id) loses its archive")
            try loseProcess(node, withPower: false)
            disk.empty()
        }
    }

    // MARK: Operators

    private mutating func maintain(_ node: Int) throws {
        let machine = checker.reference.state.machine
        let leader = self.leader.map { Int($0.id.rawValue) - 1 } ?? node
        let part = ArchivePart.allCases[Int(random.below(2))]
        switch random.below(4) {
        case 0: try ask(.declareLost, at: leader, times: 20)
        case 1 where machine.format >= .five:
            try ask(.acknowledgeLoss(part, machine.archive[part]?.lost ?? RangeSet()), at: leader, times: 5)
        case 2: try ask(.eraseLog(through: checker.reference.state.index), at: node, times: 30)
        default: try ask(.eraseArchive(through: machine.lastPosition), at: node, times: 30)
        }
    }

    /// The number of a request says what it claims to have erased: twice the position, or twice the index and one.
    mutating func ask(_ request: MaintenanceStep, at node: Int, times: Int) throws {
        guard phase == .faulty, times > 0 else { return }
        plan(.ask(request, times: times - 1), at: node, after: 50_000)
        var number: UInt64 = 0
        switch request {
        case .eraseArchive(let position): number = 2 * position
        case .eraseLog(let index):
            number = 2 * index + 1
            if times % 8 == 0, let leader { try send(.snapshot, number: 0, to: Int(leader.id.rawValue) - 1) }
        case .declareLost:
            guard nodes[node].engine?.status.archive.parts(where: { $0.unavailable > 0 }) != nil else { return }
            report.coverage.add(.lossesDeclared)
            checker.discards.isLossDeclared = true
        case .snapshot, .acknowledgeLoss, .advanceClock, .eraseEvents: break
        }
        try send(request, number: number, to: node)
    }

    private mutating func send(_ request: MaintenanceStep, number: UInt64, to node: Int) throws {
        let client = ClientReference(connection: Self.maintenanceConnection, request: number)
        try step(node, [.connectionOpened(client.connection), .request(client, .read(.maintenance(request), fresh: false))])
    }

    mutating func takeMaintenanceAnswer(_ response: Response, to number: UInt64, at node: Int) throws {
        guard response == .ready(true), number > 1 else { return }
        guard number % 2 == 0 else { return try checkLogIsErased(through: number / 2, at: node) }
        report.coverage.add(.archivesErased)
        if let job = purgedJob(at: node, through: number / 2) {
            throw Violation("node \(nodes[node].id) has erased what was purged through \(number / 2), but still has job \(job)")
        }
    }

    mutating func eraseLog(at node: Int) throws {
        guard let log = nodes[node].log else { return }
        do throws(EventLogError) {
            if let index = try log.erase() { plan(.logErased(index), at: node, after: 1) }
        } catch {
            return try diskFailed(node, error)
        }
        try checkFreeSpace(at: node)
    }

    /// No segment or spare has the last of the entries.
    private mutating func checkLogIsErased(through index: LogIndex, at node: Int) throws {
        report.coverage.add(.logsErased)
        guard let block = checker.committedEntries.last(where: { $0.index <= index && $0.kind == .commands })?.block else {
            return
        }
        let disk = nodes[node].disk
        for name in (try? disk.copy().list()) ?? [] where disk.contents(name)?.firstRange(of: block) != nil {
            throw Violation("node \(nodes[node].id) has erased its log through entry \(index), but \(name) still has one")
        }
    }
}
