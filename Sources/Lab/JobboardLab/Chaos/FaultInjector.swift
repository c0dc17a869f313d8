import CommandSupport
import Consensus
import Foundation
import Jobboard
import ProcessHarness

/// Injects the scheduled faults, one after another, and ends each.
struct FaultInjector {
    /// Time without faults at the start, so that there is a leader and some work.
    private static let prelude: Duration = .seconds(2)
    /// After this long without a fault, a post must succeed in time and watchers must get events.
    private static let maxWait: Duration = .seconds(10)
    private static let postTimeout: Duration = .seconds(5)
    private static let look: Duration = .milliseconds(100)
    /// After this long, anything that is awaited counts as stuck.
    static let timeout: Duration = .seconds(120)

    let harness: ChaosHarness
    let nodes: LabNodes
    let pulse: LabPulse
    let meter: ProgressMeter
    let notes: ChaosNotes
    let recorder: HistoryRecorder
    let watchers: [ChaosWatcher]
    var schedule: FaultSchedule

    /// The present cuts.
    var cuts = LinkCuts()

    init(
        _ harness: ChaosHarness, _ nodes: LabNodes, _ pulse: LabPulse, _ meter: ProgressMeter, _ notes: ChaosNotes,
        _ recorder: HistoryRecorder, _ watchers: [ChaosWatcher], _ schedule: FaultSchedule
    ) {
        self.harness = harness
        self.nodes = nodes
        self.pulse = pulse
        self.meter = meter
        self.notes = notes
        self.recorder = recorder
        self.watchers = watchers
        self.schedule = schedule
    }

    /// Runs one episode after another. The last one ends before `end` and is followed by a long calm, after which the clients
    /// stop.
    mutating func run(until end: ContinuousClock.Instant) async throws {
        try await rest(Self.prelude)
        while true {
            let episode = schedule.next()
            guard .now + episode.lasts + FaultSchedule.longCalm + .seconds(2) < end else { break }
            try await perform(episode)
            guard .now + episode.calm + FaultSchedule.longCalm < end else { break }
            try await calm(episode.calm)
        }
        notes.tell("the last fault is over")
        try await calm(FaultSchedule.longCalm)
        meter.end()
    }

    /// Waits, and restarts nodes that have exited meanwhile.
    func rest(_ time: Duration) async throws {
        let end = ContinuousClock.now + time
        while .now < end {
            try nodes.lookAfter(harness)
            meter.connected(cuts.hasConnectedMajority(of: harness.voters.count, up: nodes.up))
            try await Task.sleep(for: min(Self.look, end - .now))
        }
    }

    private func calm(_ time: Duration) async throws {
        for disk in harness.disks { try disk.growIfNeeded() }
        guard time >= FaultSchedule.longCalm else { return try await rest(time) }
        let start = ContinuousClock.now
        try await rest(Self.maxWait)
        let client = try harness.makeClient(beginningWith: schedule.dealt, timeout: Self.postTimeout)
        var probe = ChaosProbe("calm", client, recorder, seed: UInt64(schedule.dealt) &* 0x9e37_79b9)
        if await probe.work() {
            notes.count(.promptPosts)
        } else {
            notes.find("no fault for \(Figures.fixed((.now - start).inSeconds, 1)) s, but a job could not be posted and consumed")
        }
        await client.shutdown()
        for watcher in watchers {
            let silence = ContinuousClock.now - watcher.reading.lastEvent
            guard silence > .seconds(6) else { continue }
            let time = Figures.fixed(silence.inSeconds, 1)
            notes.find("\(watcher.name) got no event for \(time) s without any fault")
        }
        try await backUp()
        try await rest(max(.zero, start + time - .now))
    }

    private func backUp() async throws {
        let file = "\(harness.cluster.folder.path)/backup"
        defer { try? FileManager.default.removeItem(atPath: file) }
        var process = try harness.startCommand(["backup", file])
        if try await succeeds(process) {
            process = try harness.cluster.startCommand("commands", ["backup", "verify", file])
            if try await succeeds(process) { return notes.count(.backups) }
        }
        notes.find("a backup failed without any fault: \(process.lastLine)")
    }

    /// Waits until a command has ended.
    func succeeds(_ process: ChildProcess) async throws -> Bool {
        try await rest(until: "a command to end") { process.ended != nil }
        return process.ended == .exited(0)
    }

    func rest(until what: String, _ isOver: () -> Bool) async throws {
        let deadline = ContinuousClock.now + Self.timeout
        while !isOver() {
            guard .now < deadline else { throw CommandFailure.failed("timed out waiting for \(what)") }
            try await rest(Self.look)
        }
    }
}
