import Consensus
import DiskSimulation
import EventLog
import BoardState
import NodeEngine
import NodeStorage
import PeerProtocol
import WireFormat

extension SimulatedCluster {
    mutating func start(_ node: Int) throws {
        guard nodes[node].installed.isInService else { return }
        let crashes = phase == .faulty && random.below(1000) < plan.recoveryCrash
        keepCopy(of: node)
        if crashes { nodes[node].disk.callsUntilPowerLoss = 1 + Int(random.below(60)) }
        do {
            let cut = try nodes[node].start(
                settings: setup.settings, options: logOptions, time: time, seed: random.next())
            if cut { report.coverage.add(.tornTails) }
            dropOutdatedHandshakes(of: node)
            guard nodes[node].isRunning else {
                nodes[node].disk.callsUntilPowerLoss = nil
                return try beginRepair(node)
            }
        } catch let violation as Violation {
            throw violation
        } catch {
            return try startFailed(node, error)
        }
        nodes[node].disk.callsUntilPowerLoss = nil
        report.coverage.add(.starts)
        nodes[node].clock.lastStored = nodes[node].moment(time).monotonic
        let replica = nodes[node].engine!.replica
        trace.note(
            time,
            "node \(nodes[node].id) starts in term \(replica.term) with \(replica.log.lastIndex) entries, "
                + "commit \(replica.commit)")
        note(0x51, UInt64(node), replica.log.lastIndex)
        try checker.checkTerm(of: replica)
        try checker.members.check(replica)
        try checker.checkCommitted(nodes[node].engine!, from: 1, nodes, &report.coverage)
        try checkMajorityHasDetails()
        // This snapshot became durable just before the process died, so it was never reported.
        if let found = replica.snapshot { try checker.tookSnapshot(found, at: nodes[node].id) }
        if let archive = nodes[node].archive.service {
            checker.discards.nodes[node]?.start = nil
            try checkDiscards(at: node)
            // This is part of the start, so a pause that is planned for this time must not drop it.
            let pausedUntil = exchange(&nodes[node].faults.pausedUntil, with: 0)
            try step(node, [.archive(.oldest(archive.oldest))])
            nodes[node].faults.pausedUntil = pausedUntil
        }
        // A node remembers the handshakes of its repair.
        for other in nodes.indices where network.haveMet(node, other) { try exchangeFormats(node, other) }
        try checkFreeSpace(at: node)
    }

    /// A start may fail if power or the disk fails. It must fail if acknowledged bytes are corrupt and can't be repaired.
    private mutating func startFailed(_ node: Int, _ error: any Error) throws {
        let code = (error as? EventLogError)?.code
        if nodes[node].disk.callsUntilPowerLoss == 0 {
            report.coverage.add(.recoveryCrashes)
            trace.note(time, "node \(nodes[node].id) loses power while it starts")
            crashDisk(node)
        } else if isFailureAskedFor(node) || (code == .noSpace && nodes[node].disk.capacity < .max) {
            trace.note(time, "node \(nodes[node].id) does not start: \(error)")
            nodes[node].disk.kill()
        } else if let error = error as? EventLogError, try isScarcity(node, error) {
            report.coverage.add(.scarceStarts)
            nodes[node].disk.kill()
        } else if code == .damaged, nodes[node].disk.isCorrupt {
            return refuse(node)
        } else {
            throw Violation("node \(nodes[node].id) does not start: \(error)")
        }
        nodes[node].faults.failingCall = nil
        queue.plan(.start(node: node), at: time + 1000 * random.below(500))
    }

    /// The process dies. If power fails too, the disk may lose or tear writes that were not synced.
    mutating func loseProcess(_ node: Int, withPower: Bool, tearing: Bool = false) throws {
        guard nodes[node].isUp else { return }
        if !nodes[node].work.writes.isEmpty, tearing || random.below(2) == 0 {
            // Die in the middle of a write or just after it.
            if withPower {
                let reach: UInt64 = plan.deepPowerLoss > 0 && random.below(2) == 0 ? 20 : 4
                nodes[node].disk.callsUntilPowerLoss = Int(random.below(reach))
            }
            try? nodes[node].log?.append(nodes[node].work.writes)
            nodes[node].disk.callsUntilPowerLoss = nil
            if withPower { report.coverage.add(.tornWrites) }
        }
        try end(node, withPower: withPower)
    }

    /// Ends the process and schedules its next start.
    private mutating func end(_ node: Int, withPower: Bool) throws {
        nodes[node].faults.losesPowerInNextWrite = false
        nodes[node].truth.attempt(nodes[node].work.writes)
        report.coverage.add(.segmentRolls, max(0, nodes[node].segments - 1))
        if withPower { tearSnapshot(of: node) }
        nodes[node].stop()
        nodes[node].archive.close(withPower: withPower)
        if withPower {
            crashDisk(node)
        } else {
            nodes[node].disk.kill()
        }
        trace.note(time, "node \(nodes[node].id) \(withPower ? "loses power" : "is killed")")
        note(withPower ? 0x52 : 0x53, UInt64(node), time)
        watchers.disconnect(from: node)
        try breakStreams(of: node)
        queue.plan(.start(node: node), at: time + 1000 * random.below(2000))
    }

    private mutating func crashDisk(_ node: Int) {
        let loss = nodes[node].disk.crash(using: &random)
        report.coverage.add(.sectorsLost, loss.sectors)
        report.coverage.add(.sectorsGarbled, loss.garbledSectors)
        report.coverage.add(.namesLost, loss.names)
    }

    mutating func step(_ node: Int, _ inputs: [EngineInput]) throws {
        guard nodes[node].isRunning, time >= nodes[node].faults.pausedUntil else { return }
        var effects: [EngineEffect] = []
        let earlier = nodes[node].engine!.replica
        let before = (term: earlier.term, commit: earlier.commit, leads: earlier.isLeader)
        let wasCatchingUp = earlier.configuration.phase == .catchingUp
        let moment = nodes[node].moment(time)
        let hasStalled =
            moment.monotonic > exchange(&nodes[node].clock.lastTurn, with: moment.monotonic) + setup.settings.stallTime
        nodes[node].engine!.step(hasStalled ? [.stalled] + inputs : inputs, at: moment, into: &effects)
        let engine = nodes[node].engine!
        for effect in effects {
            guard case .persist(let write) = effect else { continue }
            try checker.ordered(write, by: nodes[node].id, &report.coverage)
            try checkFormat(of: write, by: engine.replica, at: node)
        }
        try checkServing(effects, of: engine, at: node)
        if engine.replica.term > before.term || engine.replica.isLeader != before.leads {
            trace.note(time, "node \(nodes[node].id) \(engine.replica.isLeader ? "leads" : "is in") term \(engine.replica.term)")
        }
        try checker.check(engine, before: before, &report.coverage)
        if before.leads, engine.replica.isLeader, wasCatchingUp, engine.replica.configuration.phase == .joint {
            try checkArchives(leavingWith: engine.replica.configuration, ledBy: engine.replica)
        }
        try checker.checkHeartbeat(inputs, effects, of: engine.replica)
        try checkStamps(effects, of: engine, at: node)
        let hasTicked = if case .tick? = inputs.first { true } else { false }
        try checkSessions(effects, of: engine, at: node, hasTicked: hasTicked, ledBefore: before.leads)
        if engine.replica.isLeader, !before.leads { try checker.checkElection(of: engine.replica, nodes[node].truth) }
        if engine.replica.commit > before.commit {
            trace.note(time, "node \(nodes[node].id) commits entry \(engine.replica.commit)")
            let members = checker.members.committed.index
            try checker.checkCommitted(engine, from: before.commit + 1, nodes, &report.coverage)
            if checker.members.committed.index != members { try checkMajorityHasDetails() }
            try checkEndedSessions()
            if checker.reference.state.machine.heldCount > 0, !checker.mayHaveLostDetails {
                throw Violation("a job is held, although most nodes have its details")
            }
            try checkForgottenPurges()
            recordBulkChanges()
        }
        try checkMemory(engine, after: inputs, wasLeader: before.leads, in: before.term)
        note(UInt64(node), engine.replica.term, engine.replica.commit, engine.state.machine.lastPosition, UInt64(effects.count))
        for effect in keepingWatchesInOrder(effects) {
            try perform(effect, at: node, engine)
            // A disk error may have ended the process, and the next one must not inherit its work.
            guard nodes[node].isRunning else { return }
        }
        if nodes[node].archive.isKept, engine.state.machine.hasArchive, checker.discards.nodes[node]?.start == nil {
            checker.discards.nodes[node, default: .init()].start = nodes[node].engine?.state.recentEvents.nextPosition
        }
        if engine.hasDeferredWork { planDeferredTurn(of: node) }
    }

    /// Plans another turn for work that the last one deferred, as the real event loop does.
    private mutating func planDeferredTurn(of node: Int) {
        guard nodes[node].engine?.hasDeferredWork == true, !nodes[node].isTurnPlanned else { return }
        report.coverage.add(.workDeferred)
        nodes[node].isTurnPlanned = true
        queue.plan(.deferredTurn(node: node), at: time + 1)
    }

    /// `engine` is the node's state at the end of the step: an earlier effect may have changed it since.
    private mutating func perform(_ effect: EngineEffect, at node: Int, _ engine: Engine) throws {
        switch effect {
        case .persist(let write):
            nodes[node].work.order(write)
            if !nodes[node].work.isSyncing { startSync(node) }
        case .send(let peer, let frame, let channel):
            try checker.sends(frame.message, to: peer, from: engine, nodes[node].truth, &report.coverage)
            send(frame, from: node, to: Int(peer.rawValue) - 1, channel)
        case .load(let peer, let from, let bytes):
            report.coverage.add(.loadsFromDisk)
            try step(node, [.loaded(for: peer, entries: try load(node, from: from, maxBytes: bytes))])
        case .reply(let client, let response) where client.connection == Self.maintenanceConnection:
            try takeMaintenanceAnswer(response, to: client.request, at: node)
        case .reply(let client, let response) where client.connection == RoomRun.connection:
            checker.record.trialAnswers[client.request] = response
        case .reply(let client, let response):
            try checkFilled(response)
            try checker.reference.details.check(response, mayBeLost: checker.mayHaveLostDetails)
            try checker.freshReads.answered(response, client, at: node, index: engine.state.index)
            if case .failed(let error) = response, error.code == .overloaded { report.coverage.add(.requestsShed) }
            try reply(client, response)
        case .halt(let reason):
            throw Violation("node \(nodes[node].id) halts: \(reason)")
        case .transfer(let peer, let transfer):
            if case .askContentsAt = transfer { report.coverage.add(.unidentifiedSnapshots) }
            send(transfer, from: node, to: Int(peer.rawValue) - 1)
        case .answer(let peer, let question) where question.isAboutBlock: try answerBlock(question, to: peer, at: node)
        case .answer(let peer, let question): plan(.answer(to: peer, question), at: node)
        case .repair(let block): try takeBlock(block, at: node)
        case .combine(let block, let copies):
            planCombination(
                BlockService.combination(
                    of: block, copies, with: nodes[node].log!, candidates: setup.settings.combinedCandidates),
                at: node)
        case .takeSnapshot(let state, let last):
            // A state that has waited for the archive can only be saved.
            try checkLoadable(nodes[node].archive.isKept ? engine.state : state, at: node)
            try checkArchive(beforeSnapshotOf: state, at: node)
            try promiseDetails(of: state, at: node)
            plan(.take(state, upTo: last), at: node)
        case .computeDigest(let state):
            try step(node, [.digestComputed(state.index, Fingerprint.of(state.machine))])
        case .eraseLog: try eraseLog(at: node)
        case .raiseFolder(let format): try raiseFolder(of: node, to: format)
        case .backup: throw Violation("no client has asked for a backup")
        case .archive(let work): try perform(work, at: node)
        case .details(let work): perform(work, at: node)
        case .openSnapshot(let snapshot, let table): plan(.open(snapshot, table: table), at: node)
        case .storeChunk(let snapshot, let number, let bytes): plan(.put(snapshot, number: number, bytes), at: node)
        case .finishSnapshot(let snapshot, let readingState):
            if readingState { nodes[node].details.mayLackEnded = true }
            plan(.finish(snapshot, readingState: readingState), at: node)
        case .release(let index): try release(through: index, at: node)
        case .meet(let peer, let opening): try note(growth: opening, of: peer, at: node)
        case .notice(.installedSnapshot(let index)):
            report.coverage.add(.snapshotInstalls)
            if nodes[node].details.wasFull { nodes[node].details.putOffCopies() }
            if engine.state.index == index { try promiseDetails(of: engine.state, at: node) }
            checker.discards.nodes[node]?.start = nil
            trace.note(time, "node \(nodes[node].id) continues from the snapshot at \(index)")
        case .notice(.members(let configuration)):
            for peer in configuration.removed { network.part(node, Int(peer.rawValue) - 1) }
        case .notice(.memoryIsShort(true, _, _)): report.coverage.add(.memoryShort)
        case .notice(.archive(let part, .skipped(let positions))):
            try check(positions, of: part, discardedFor: .replicated, at: node)
        case .notice(.health(_, .some)): report.coverage.add(.sickNodesFound)
        case .notice(.details(.missing(1...))): report.coverage.add(.detailsFetched)
        case .notice(.tooOldToLead): try refusedOldFormat(at: node)
        case .notice(.snapshotRepaired): report.coverage.add(.snapshotsRepaired)
        case .notice:
            break
        }
    }

    /// Entries that can't be read are not sent, and the node keeps running, as with the real disk thread.
    private mutating func load(_ node: Int, from index: LogIndex, maxBytes: Int) throws -> [Entry] {
        let last = nodes[node].engine!.replica.durableIndex
        do throws(EventLogError) {
            return index <= last ? try nodes[node].log!.read(from: index, through: last, maxBytes: maxBytes) : []
        } catch {
            if [.damaged, .missing].contains(error.code), nodes[node].disk.isCorrupt || nodes[node].log!.missing != nil {
                report.coverage.add(.corruptionReadBack)
                try? nodes[node].log!.markUnreadableMissing(from: index, through: last)
                queue.plan(.reportMissingBlocks(node: node, incarnation: nodes[node].incarnation), at: time + 1)
            } else if !isFailureAskedFor(node) {
                throw Violation("node \(nodes[node].id) can't read: \(error)")
            }
            return []
        }
    }

    /// A process ends at once if its disk fails, since only a restart shows what the disk holds. Power may fail at the same time.
    mutating func diskFailed(_ node: Int, _ error: EventLogError) throws {
        if try isScarcity(node, error) { return }
        trace.note(time, "node \(nodes[node].id) can't write: \(error)")
        if !isFailureAskedFor(node), !([.disk, .missing].contains(error.code) && nodes[node].disk.isCorrupt) {
            // A truncation reads the log back to find its offset, and may hit corrupt bytes.
            throw Violation("node \(nodes[node].id) can't write: \(error)")
        }
        try end(node, withPower: phase == .faulty && random.below(4) == 0)
    }
}
