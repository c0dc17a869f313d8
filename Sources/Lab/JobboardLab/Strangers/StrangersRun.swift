import CommandSupport
import Foundation
import Jobboard

/// A run: a quiet phase, the attacks, a recovery phase, and a restart of each node.
struct StrangersRun: Sendable {
    private static let firstLeader: Duration = .seconds(60)
    private static let preparation: Duration = .seconds(120)
    /// How long nodes may take to recover from the attacks.
    private static let recovery: Duration = .seconds(60)
    private static let restart: Duration = .seconds(60)

    var attacks: [AttackKind]
    var quiet: Duration
    var duration: Duration
    var seed: UInt64
    var memoryLimit: UInt64
    /// How long each call of the honest client may take.
    var timeout: Duration
    var mayBeFull: Bool

    /// The results for the report.
    struct Ending: Sendable {
        var honest: HonestClient.Reading
        var peaks: [LabNodes.Peak]
        var tallies: [AttackKind: AttackTally]
        var elections: Int
        var attackTime: Duration
    }

    func run(on harness: StrangersHarness, _ scene: AttackScene, _ notes: ChaosNotes) async throws -> Ending {
        let nodes = LabNodes(harness, notes)
        let pulse = try harness.makePulse(nodes, scene)
        let honest = try HonestClient(harness, timeout: timeout, mayBeFull: mayBeFull)
        let background = Task {
            await withTaskGroup(of: Void.self) { group in
                group.addTask { await nodes.watch(memoryLimit: memoryLimit) }
                group.addTask { await pulse.run() }
                group.addTask { await honest.watch() }
            }
        }
        let result: Result<Ending, any Error>
        do {
            result = .success(try await run(harness, scene, notes, nodes, pulse, honest))
        } catch {
            result = .failure(error)
        }
        scene.end()
        background.cancel()
        await nodes.kill(harness.voters)
        // Wait before the event loops shut down, since an open request would otherwise never be answered.
        await background.value
        await honest.close()
        await pulse.close()
        return try result.get()
    }

    private func run(
        _ harness: StrangersHarness, _ scene: AttackScene, _ notes: ChaosNotes, _ nodes: LabNodes, _ pulse: LabPulse,
        _ honest: HonestClient
    ) async throws -> Ending {
        for node in harness.voters { try nodes.start(node) }
        guard await pulse.settled(within: Self.firstLeader, while: { nodes.lost.isEmpty }) else {
            throw CommandFailure.failed("the nodes did not elect a leader")
        }
        let load = Task { await honest.run() }
        defer { load.cancel() }
        notes.tell("node \(scene.leader.node) is the leader; the honest client runs alone for \(Int(quiet.inSeconds)) s")
        try await Task.sleep(for: quiet)
        let elections = pulse.elections
        let attackTime = try await attack(scene, notes, nodes, honest)
        let disturbed = pulse.elections - elections
        try await recover(notes, nodes, pulse, honest)
        load.cancel()
        await load.value
        for node in harness.voters {
            try Task.checkCancellation()
            try await restart(node, notes, nodes, pulse)
        }
        await judge(honest, notes)
        let peaks = nodes.peaks
        await nodes.end()
        return Ending(
            honest: honest.reading, peaks: peaks, tallies: scene.tallies, elections: disturbed, attackTime: attackTime)
    }

    /// Attacks until the time is up. Stops early if a node is lost, since the run has failed then.
    private func attack(
        _ scene: AttackScene, _ notes: ChaosNotes, _ nodes: LabNodes, _ honest: HonestClient
    ) async throws -> Duration {
        honest.begin(.attack)
        notes.tell("attacking for \(Int(duration.inSeconds)) s: \(attacks.map(\.rawValue).joined(separator: ", "))")
        let strangers = Task {
            await withTaskGroup(of: Void.self) { group in
                for (offset, kind) in attacks.enumerated() {
                    group.addTask { await scene.run(kind, seed: seed &+ UInt64(offset)) }
                }
            }
        }
        // On a busy machine an attack may need longer than a short run to prepare its requests.
        let deadline = ContinuousClock.now + Self.preparation
        while scene.begun < attacks.count, .now < deadline, nodes.lost.isEmpty, !Task.isCancelled {
            try? await Task.sleep(for: .milliseconds(10))
        }
        let start = ContinuousClock.now
        while ContinuousClock.now - start < duration, nodes.lost.isEmpty, !Task.isCancelled {
            try? await Task.sleep(for: .milliseconds(100))
        }
        let time = ContinuousClock.now - start
        scene.end()
        await strangers.value
        notes.tell("the attacks stopped after \(Figures.fixed(time.inSeconds, 1)) s")
        try Task.checkCancellation()
        return time
    }

    /// After the attacks all nodes must answer and agree on a leader, and their memory must stop growing.
    private func recover(
        _ notes: ChaosNotes, _ nodes: LabNodes, _ pulse: LabPulse, _ honest: HonestClient
    ) async throws {
        honest.begin(.after)
        for node in nodes.lost { try nodes.start(node) }
        let start = ContinuousClock.now
        guard await pulse.settled(within: Self.recovery) else {
            return notes.find("the cluster has not recovered \(Int(Self.recovery.inSeconds)) s after the attacks")
        }
        let elections = pulse.elections
        notes.tell("all nodes respond and agree on a leader after \(Figures.fixed((ContinuousClock.now - start).inSeconds, 1)) s")
        // Give parked waits time to expire.
        try await Task.sleep(for: .seconds(5))
        let before = nodes.memory
        try await Task.sleep(for: .seconds(5))
        for (offset, (before, after)) in zip(before, nodes.memory).enumerated() where after > before + before / 20 + 16 << 20 {
            notes.find("node \(offset + 1)'s memory is still growing: from \(Figures.bytes(before)) to \(Figures.bytes(after))")
        }
        if pulse.elections > elections { notes.find("the leader changed after the attacks had ended") }
    }

    /// Kills and restarts a node: it must be able to load the logs and snapshots that the attacks left behind.
    private func restart(
        _ node: Int, _ notes: ChaosNotes, _ nodes: LabNodes, _ pulse: LabPulse
    ) async throws {
        let commit = pulse.commit
        await nodes.kill([node])
        try nodes.start(node)
        let start = ContinuousClock.now
        let isBack = await pulse.caughtUp(node, with: commit, within: Self.restart)
        let seconds = Figures.fixed((ContinuousClock.now - start).inSeconds, 1)
        if isBack {
            notes.tell("node \(node) was killed, and caught up \(seconds) s after its restart")
        } else {
            notes.find("node \(node) was killed, and has not caught up \(seconds) s after its restart")
        }
    }

    private func judge(_ honest: HonestClient, _ notes: ChaosNotes) async {
        // Events may arrive a little later than answers.
        let deadline = ContinuousClock.now + .seconds(20)
        while !honest.violations.isEmpty, .now < deadline, !Task.isCancelled { try? await Task.sleep(for: .milliseconds(100)) }
        for violation in honest.violations { notes.find(violation) }
        let reading = honest.reading
        if reading.failed > 0 { notes.find("\(reading.failed) calls of the honest client failed") }
        for failure in reading.failures { notes.find("honest client: \(failure)") }
        if reading.consumed.isEmpty { notes.find("the honest client consumed nothing") }
    }
}
