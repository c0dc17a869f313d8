import Consensus
import BoardState
import DiskSimulation
import NodeEngine
import NodeStorage
import WireFormat

extension SimulatedCluster {
    /// How soon after the last fault there must be a leader whose first entry is committed, in milliseconds.
    package static let leaderBound: UInt64 = 5_000
    /// How soon after the last fault all logs must be equal, in milliseconds.
    package static let agreementBound: UInt64 = 15_000
    /// How long clients get to finish their operations after that, in microseconds. Silent sessions must have ended by then: it
    /// is longer than they may be silent by more than a second.
    private static let restingTime: UInt64 = 3_000_000
    private static let leaderTime = 1000 * leaderBound
    private static let healingTime = 1000 * agreementBound
    /// Without faults, a job must end or get a step in this time, in microseconds: leases and delays end by then.
    private static let workTime: UInt64 = 15_000_000

    /// Ends all faults. Within bounded time there must be a leader, the logs must be equal, and clients must be able to consume
    /// every acknowledged job.
    mutating func heal() throws {
        try checkBackup()
        phase = .healing
        let healedAt = time
        network.endCuts()
        trace.note(time, "all faults end")
        for node in nodes.indices {
            dropLateFrames(to: node)
            nodes[node].endFaults()
            endArchiveFaults(at: node)
            if plan.upgradeEvery > 0 { try install(.oldestServed ... .newest, upgrades: true, at: node) }
            if plan.memberChangeEvery > 0 { try returnToService(node) }
            hurrySync(node)
            if !nodes[node].isUp { try start(node) }
        }
        try endHostility()
        // Dead streams stay dead until a node detects them.
        let extraTime = network.deadStreams.isEmpty ? 0 : Self.streamSilence
        while leader == nil, time < healedAt + extraTime + Self.leaderTime { try advance(until: time + 10_000) }
        guard leader != nil else { throw Violation("no leader in time after all faults ended:\n\(description)") }
        report.leaderAfter = (time - healedAt) / 1000
        if plan.memberChangeEvery > 0 { try finishChanges(until: healedAt + extraTime + Self.healingTime) }
        while !isAgreed, time < healedAt + extraTime + Self.healingTime { try advance(until: time + 50_000) }
        guard isAgreed else { throw Violation("no agreement in time after all faults ended:\n\(description)") }
        report.healedAfter = (time - healedAt) / 1000
        var term: Term?
        while let leader, leader.term != term {
            term = leader.term
            try advance(until: time + Self.restingTime)
        }
        try awaitEndOfSessions()
        try awaitEndOfBulk()
        // A post that a client is still repeating may succeed after the board was drained.
        repeat {
            try drain()
            try settle()
        } while openJobs > 0
        try awaitReaders()
        try checkArchives()
        // That may have waited, and a schedule may have posted meanwhile.
        if inService.contains(where: { nodes[$0].engine?.state.index != checker.reference.state.index }) { try settle() }
        try checkSchedules()
        try checkSharedCorruption()
        try checker.checkEnd(inService.map { nodes[$0].engine! }, posted: checker.record.postedJobs)
        try checkHistory()
    }

    /// Works on a copy of one folder, with random numbers of its own, so the run is not affected.
    private mutating func checkBackup() throws {
        var check = BackupCheck(
            settings: setup.settings, committed: checker.committedEntries,
            lastPosition: checker.reference.state.machine.lastPosition, details: checker.reference.details.byKey,
            random: SplitMix64(seed: report.seed, for: "backup"))
        let node = nodes[Int(check.random.below(UInt64(nodes.count)))]
        let folder = node.disk.copy()
        let archive = node.archive.disk.copy()
        for disk in [folder, archive] { disk.crash(using: &check.random) }
        check.mayLackDetails = node.details.mayLackEnded
        if node.archive.isKept { check.archive = ArchiveBackupCheck(archive: archive, events: checker.reference.events) }
        if try check.run(on: folder) { report.coverage.add(.backupsTaken) }
        if check.archive?.wasChecked == true { report.coverage.add(.archivesRestored) }
    }

    /// Frames that were to wait until a paused node resumes must not delay those sent from now on.
    private mutating func dropLateFrames(to node: Int) {
        guard nodes[node].faults.pausedUntil > time else { return }
        for other in nodes.indices where other != node {
            network.dropFrames(on: link(other, node))
        }
    }

    /// Clients claim and consume until no job is left. If log time is ahead of the clocks, it advances at nine tenths of real
    /// time, so leases take longer.
    private mutating func drain() throws {
        phase = .draining
        let extraTime = Self.workTime * 10 / 9
        var doneAt = time
        var done = progress
        while openJobs > 0 {
            try advance(until: time + 200_000)
            if progress > done {
                done = progress
                doneAt = time
            }
            guard time < doneAt + extraTime else {
                throw Violation("no job has been consumed for too long, and \(openJobs) are left:\n\(description)")
            }
        }
    }

    /// A workflow whose wake-up is lost stays open, and adds nothing to this.
    private var progress: Int {
        report.consumed + checker.reference.workflows.progress + checker.reference.conversations.progress
    }

    /// Without those of `SimulatedFlow`, whose schedules go on posting, and of `SimulatedTenants` and `SimulatedResults`.
    private var openJobs: Int {
        let machine = checker.reference.state.machine
        return machine.totals(state: nil) - machine.count(board: SimulatedFlow.board, state: nil)
            - machine.count(board: SimulatedTenants.board, state: nil) - machine.count(board: SimulatedResults.board, state: nil)
    }

    /// Schedules keep up with log time, unless memory is short.
    private func checkSchedules() throws(Violation) {
        let machine = checker.reference.state.machine
        guard leader?.clusterMemory == nil, let due = machine.nextScheduleTime, due.adding(milliseconds: 2000) < machine.now
        else { return }
        throw Violation("a schedule has been due since \(due), and it is \(machine.now)")
    }

    /// Waits until all operations are finished, all nodes have applied them, and all watchers have received them.
    private mutating func settle() throws {
        phase = .healing
        let deadline = time + Self.healingTime
        while !(isAgreed && watchersAreDone && lacksNothing && clients.allSatisfy { $0.goal == nil }), time < deadline {
            try scrubSoleVoter()
            try advance(until: time + 50_000)
        }
        guard isAgreed else { throw Violation("no agreement at the end:\n\(description)") }
        guard watchersAreDone else { throw Violation("a watcher has not received all events at the end") }
        if let goal = clients.compactMap(\.goal).first { throw Violation("a client was never answered: \(goal)") }
    }

    /// Every job has ended, so every follower and asker must be told.
    private mutating func awaitReaders() throws {
        let deadline = time + Self.healingTime
        while !readersAreDone, time < deadline { try advance(until: time + 50_000) }
        guard readersAreDone else { throw Violation("a follower or an asker still waits at the end") }
    }

    /// Whether there is a leader and every node has applied the whole log.
    private var isAgreed: Bool {
        guard let leader else { return false }
        return inService.allSatisfy { nodes[$0].engine?.state.index == leader.log.lastIndex }
    }

    /// The leader of the newest term, if its first entry is committed.
    var leader: Replica? {
        let leaders = nodes.compactMap { $0.engine?.replica }.filter { $0.isLeader && $0.isTermStartCommitted }
        return leaders.max { $0.term < $1.term }
    }

    /// Each node's role and log, one per line.
    var description: String {
        nodes.map { node in
            guard let engine = node.engine else {
                let repair = node.repair.map { "\($0.state.status.reason ?? ""), waiting for \($0.state.awaitedPeers)" }
                return "node \(node.id) does not run: \(repair ?? "down")"
            }
            let replica = engine.replica
            let role = if replica.isLeader { "leads" } else { "follows \(replica.leader.map { "\($0)" } ?? "no node")" }
            return "node \(node.id) \(role) in term \(replica.term): last \(replica.log.lastIndex)/\(replica.log.lastTerm), "
                + "durable \(replica.durableIndex), commit \(replica.commit), applied \(engine.state.index), "
                + "headroom \(replica.headroom.description), \(replica.configuration.phase) with \(replica.configuration.members)"
        }.joined(separator: "\n")
    }

    private mutating func checkHistory() throws {
        try checker.record.checkLateCopies(checker.reference)
        var checker = LinearizabilityChecker(clockSlack: plan.clockSlack)
        let verdict = checker.check(history)
        report.checkedOperations = verdict.operations
        report.checkedJobs = verdict.jobs
        if let violation = verdict.violations.first { throw Violation("not linearizable: \(violation)") }
        if let job = verdict.undecided.first { throw Violation("too many orders to try for job \(job)") }
    }
}
