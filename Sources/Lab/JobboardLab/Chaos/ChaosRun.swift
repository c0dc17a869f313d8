import CommandSupport
import Consensus
import Foundation
import Jobboard
import Simulation
import WireFormat

/// A complete run, from starting the nodes to checking the results.
struct ChaosRun: Sendable {
    private static let watchers = 3
    private static let admins = 2
    private static let adminPause: Duration = .milliseconds(80)
    private static let probePause: Duration = .milliseconds(150)
    private static let firstLeader: Duration = .seconds(60)
    private static let agreement: Duration = .seconds(120)
    /// How far clocks can be wrong, in microseconds: an answer with the time may have been delayed as long as a node was paused.
    private static let clockSlack: UInt64 = 20_000_000

    var length: Duration
    var seed: UInt64
    var clients: Int
    /// The target for all workers together.
    var operationsPerSecond: Int

    /// The results for the summary.
    struct Ending: Sendable {
        var outcomes: [(name: String, HistoryRecorder.Outcomes)]
        var gap: ProgressMeter.Reading
        var elections: Int
        var lastTerm: UInt64
        var comparedBoards: Int
        var positions: Int
        var history: LinearizabilityChecker.Verdict
        var checkTime: Duration
        var checkedInLog: Int
        var logs: [String]
        var snapshotsTaken: Int
        var snapshotsFetched: Int
        var peakMemory: UInt64
        var processorTime: Duration
    }

    private struct Parts {
        var nodes: LabNodes
        var pulse: LabPulse
        var meter = ProgressMeter()
        var recorder: HistoryRecorder
        var ledger: EventLedger
        var flow: FlowLedger
        var watchers: [ChaosWatcher]
    }

    func run(on harness: ChaosHarness, _ notes: ChaosNotes) async throws -> Ending {
        let meter = ProgressMeter()
        let ledger = EventLedger(notes)
        let nodes = LabNodes(harness, notes)
        let pulse = try LabPulse(nodes, every: .milliseconds(250), timeout: .milliseconds(800), comparesBoards: true)
        let parts = Parts(
            nodes: nodes, pulse: pulse, meter: meter,
            recorder: try HistoryRecorder(harness.historyFile, meter), ledger: ledger, flow: FlowLedger(notes),
            watchers: (1...Self.watchers).map { ChaosWatcher(number: $0, harness, ledger, notes) })
        do {
            let ending = try await run(on: harness, notes, parts)
            await parts.pulse.close()
            return ending
        } catch {
            await parts.pulse.close()
            throw error
        }
    }

    private func run(on harness: ChaosHarness, _ notes: ChaosNotes, _ parts: Parts) async throws -> Ending {
        for node in harness.voters { try parts.nodes.start(node) }
        let bodies = ChaosBodies(format: try await waitForLeader(harness, parts))
        let reader = ChaosReader(harness, parts.ledger, notes, bodies)
        notes.tell("node \(parts.pulse.leader ?? 0) is the leader; starting \(clients) clients")
        notes.tell("details and results have up to \(bodies.limit >> 10) KiB")
        let background = Task {
            await withTaskGroup(of: Void.self) { group in
                group.addTask { await parts.pulse.run() }
                for (offset, watcher) in parts.watchers.enumerated() {
                    group.addTask { try? await watcher.run(seed: seed &+ 1000 &+ UInt64(offset)) }
                }
            }
        }
        do {
            try await work(harness, parts, notes, bodies, reader, until: .now + length)
            notes.tell("waiting until all nodes have the same boards")
            try await waitForWatchers(through: agreement(parts).position, parts, notes)
        } catch {
            background.cancel()
            await background.value
            throw error
        }
        background.cancel()
        await background.value
        // Schedules and timers keep adding events, so only an agreement after the watchers have stopped covers all they saw.
        let end = try await agreement(parts)
        notes.tell("all nodes have the same boards after entry \(end.entry)")
        try await reader.checkNodes(through: end.position, parts.pulse)
        await parts.nodes.end()
        notes.tell("all nodes have exited; reading the logs and the clients' history")
        return try await judge(harness, parts, notes, end)
    }

    /// Returns the cluster's format.
    private func waitForLeader(_ harness: ChaosHarness, _ parts: Parts) async throws -> UInt16 {
        let deadline = ContinuousClock.now + Self.firstLeader
        // A new cluster gets the newest format only if nothing is written before all its nodes have met.
        var format: UInt16 = 0
        while parts.pulse.leader == nil || format == 0 {
            guard .now < deadline else {
                throw CommandFailure.failed("no leader was elected within \(Int(Self.firstLeader.inSeconds)) s")
            }
            for node in harness.voters {
                guard let status = await parts.pulse.look(node), status.membership != nil else { continue }
                format = max(format, status.formats.cluster)
            }
            try parts.nodes.lookAfter(harness)
            try await Task.sleep(for: .milliseconds(50))
        }
        return format
    }

    /// Runs clients and faults until the time is up.
    private func work(
        _ harness: ChaosHarness, _ parts: Parts, _ notes: ChaosNotes, _ bodies: ChaosBodies, _ reader: ChaosReader,
        until end: ContinuousClock.Instant
    ) async throws {
        let pool = JobPool()
        let pause = Duration.seconds(1) * clients / operationsPerSecond
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in 1...clients {
                var worker = try ChaosWorker(
                    number: number, harness, parts.recorder, pool, notes, bodies, pause: pause, seed: seed &+ UInt64(number))
                group.addTask { try await worker.live(until: parts.meter) }
            }
            for number in 1...Self.admins {
                var admin = try ChaosAdmin(number: number, harness, parts.flow, seed: seed &+ 700 &+ UInt64(number))
                group.addTask { try await admin.live(until: parts.meter, pause: Self.adminPause) }
            }
            let client = try harness.makeClient(beginningWith: 0, timeout: .seconds(10))
            var probe = ChaosProbe("probe", client, parts.recorder, seed: seed &+ 500)
            group.addTask { try await probe.run(until: parts.meter, pause: Self.probePause) }
            group.addTask { try await reader.run(until: parts.meter, seed: seed &+ 600) }
            var bursts = try ChaosBursts(harness, parts.recorder, bodies, notes, seed: seed &+ 800)
            group.addTask { try await bursts.run(until: parts.meter) }
            var injector = FaultInjector(
                harness, parts.nodes, parts.pulse, parts.meter, notes, parts.recorder, parts.watchers,
                FaultSchedule(
                    seed: seed, nodes: harness.voters.count,
                    faults: harness.network == nil ? Fault.processes : Fault.everything))
            group.addTask { try await injector.run(until: end) }
            // The first failure ends the run.
            while try await group.next() != nil {}
        }
        try parts.recorder.finish()
    }

    /// Called after the last fault: all nodes must reach the same state.
    private func agreement(_ parts: Parts) async throws -> (entry: UInt64, position: UInt64) {
        guard let end = try await parts.pulse.agreement(within: Self.agreement) else {
            throw CommandFailure.failed(
                "the nodes did not reach the same state within \(Int(Self.agreement.inSeconds)) s after the last fault")
        }
        return end
    }

    private func waitForWatchers(through position: UInt64, _ parts: Parts, _ notes: ChaosNotes) async throws {
        let deadline = ContinuousClock.now + .seconds(30)
        for watcher in parts.watchers {
            while watcher.reading.next <= position, .now < deadline { try await Task.sleep(for: .milliseconds(50)) }
            if watcher.reading.next <= position {
                notes.find("\(watcher.name) received events only up to \(watcher.reading.next - 1) of \(position)")
            }
        }
    }

    private func judge(
        _ harness: ChaosHarness, _ parts: Parts, _ notes: ChaosNotes, _ end: (entry: UInt64, position: UInt64)
    ) async throws -> Ending {
        let logs = try ChaosLogs(harness, parts.ledger, notes, through: end.entry, end.position)
        let history = try await HistoryFile.read(harness.historyFile)
        let verdict = ChaosVerdict(history, parts.recorder.followUps, logs.facts)
        for finding in verdict.findings { notes.find(finding) }
        parts.flow.check(parts.ledger.events)
        let start = ContinuousClock.now
        var checker = LinearizabilityChecker(clockSlack: Self.clockSlack, abandonsLateClaims: true)
        let linearizable = checker.check(history)
        for violation in linearizable.violations { notes.find("\(violation)") }
        for job in linearizable.undecided { notes.find("job \(job): too many orderings to check") }
        let usage = Self.usage
        return Ending(
            outcomes: parts.recorder.outcomes.map { ($0.rawValue, $1) } + parts.flow.outcomes.map { ($0.name, $1) },
            gap: parts.meter.reading, elections: parts.pulse.elections,
            lastTerm: parts.pulse.lastTerm, comparedBoards: parts.pulse.compared, positions: parts.ledger.count,
            history: linearizable, checkTime: .now - start, checkedInLog: verdict.checked, logs: logs.lines,
            snapshotsTaken: logs.snapshotsTaken, snapshotsFetched: logs.snapshotsFetched,
            peakMemory: usage.memory, processorTime: usage.time)
    }

    /// This process's peak memory in bytes, and its processor time.
    private static var usage: (memory: UInt64, time: Duration) {
        var usage = rusage()
        getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage)
        let seconds = usage.ru_utime.tv_sec + usage.ru_stime.tv_sec
        let microseconds = Int64(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec)
        return (UInt64(usage.ru_maxrss) << 10, .seconds(seconds) + .microseconds(microseconds))
    }
}
