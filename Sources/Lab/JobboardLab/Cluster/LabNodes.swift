import CommandSupport
import Foundation
import ProcessHarness
import Synchronization

/// Starts, stops and watches the nodes' processes, and tracks which of them should be serving.
final class LabNodes: Sendable {
    struct Peak: Sendable {
        var memoryBytes: UInt64 = 0
        var descriptors = 0
    }

    private struct Node {
        var isStopped = false
        /// The disk is full or was until just now, so the node may exit for that reason.
        var isFull = false
        var isLost = false
        var lastStart: ContinuousClock.Instant?
        /// The node has answered since its last start, so it has read its log.
        var hasAnswered = false
        var memoryBytes: UInt64 = 0
        var peak = Peak()

        var mayServe: Bool { hasAnswered && !isStopped && !isFull }
    }

    /// The shortest time between two restarts of a node that keeps exiting.
    private static let restartPause: Duration = .seconds(1)
    /// All failures have the same exit code, so only a node's last line tells that it was the disk.
    private static let diskWords = ["disk failed", "No space left", "no space left", "noSpace"]

    let harness: any LabHarness
    let notes: ChaosNotes
    private let state: Mutex<[Node]>

    init(_ harness: any LabHarness, _ notes: ChaosNotes) {
        self.harness = harness
        self.notes = notes
        state = Mutex(Array(repeating: Node(), count: harness.machines.count))
    }

    /// The voters that should be serving now.
    var up: Set<Int> { Set(harness.voters.filter { read($0).mayServe && harness.cluster.isRunning($0) }) }
    /// Nodes that `watch` found dead, or killed for their memory.
    var lost: [Int] { harness.machines.filter { read($0).isLost } }
    var peaks: [Peak] { harness.machines.map { read($0).peak } }
    /// The memory in use when `watch` last looked.
    var memory: [UInt64] { harness.machines.map { read($0).memoryBytes } }
    var pids: [Int32] { harness.machines.compactMap { harness.cluster.process(of: $0)?.pid } }

    func start(_ node: Int) throws(CommandFailure) {
        try harness.startNode(node)
        change(node) {
            $0.isStopped = false
            $0.isLost = false
            $0.hasAnswered = false
            $0.lastStart = .now
        }
    }

    /// Sends SIGKILL and waits until the processes are gone.
    func kill(_ victims: [Int]) async {
        notes.count(.kills, await harness.cluster.kill(victims).count)
    }

    func restart(_ victims: [Int]) throws(CommandFailure) {
        for node in victims {
            try start(node)
            notes.count(.restarts)
        }
    }

    /// Sends SIGSTOP: the process exists but does not respond.
    func stop(_ victims: [Int]) {
        for node in victims {
            change(node) { $0.isStopped = true }
            harness.cluster.pause(node)
            notes.count(.stops)
        }
    }

    func resume(_ victims: [Int]) {
        for node in victims {
            change(node) { $0.isStopped = false }
            harness.cluster.resume(node)
        }
    }

    /// Sends SIGTERM to all nodes; each must exit cleanly.
    func end() async {
        for bad in await harness.cluster.stopAll() {
            notes.find("node \(bad.node) ended with \(bad.end) on SIGTERM: \(bad.lastLine)")
        }
    }

    func answered(_ node: Int) { change(node) { $0.hasAnswered = true } }
    func setFull(_ isFull: Bool, _ node: Int) { change(node) { $0.isFull = isFull } }
    func hasEnded(_ node: Int) -> Bool { harness.cluster.process(of: node)?.ended != nil }

    /// Restarts nodes that exited without being killed. That is a violation unless their disk is full, or they were removed.
    func lookAfter(_ chaos: ChaosHarness) throws(CommandFailure) {
        for end in harness.cluster.unexpectedEnds {
            let node = read(end.node)
            if node.isFull { continue }
            if end.end == .exited(2), chaos.members.withLock({ $0.leaving.contains(end.node) }) { continue }
            if let last = node.lastStart, .now - last < Self.restartPause { continue }
            if !chaos.disks.isEmpty, Self.diskWords.contains(where: { end.lastLine.contains($0) }) {
                notes.count(.endedForDisk)
                notes.tell("node \(end.node) exited because disks are nearly full; restarted")
            } else {
                notes.find("node \(end.node) exited unexpectedly with \(end.end): \(end.lastLine)")
            }
            try restart([end.node])
        }
    }

    /// Until the task is cancelled, reports nodes that exit and measures the others. Kills a node that exceeds its memory limit,
    /// as the kernel would.
    func watch(memoryLimit: UInt64) async {
        while !Task.isCancelled {
            for end in harness.cluster.unexpectedEnds where !read(end.node).isLost {
                lose(end.node, "ended with \(end.end): \(end.lastLine)")
            }
            for node in harness.machines where harness.cluster.isRunning(node) { measure(node, limit: memoryLimit) }
            try? await Task.sleep(for: .milliseconds(200))
        }
    }

    private func measure(_ node: Int, limit: UInt64) {
        guard let process = harness.cluster.process(of: node) else { return }
        let memory = ProcMemory.residentBytes(of: process.pid)
        let descriptors = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(process.pid)/fd").count) ?? 0
        change(node) {
            $0.memoryBytes = memory
            $0.peak = Peak(memoryBytes: max($0.peak.memoryBytes, memory), descriptors: max($0.peak.descriptors, descriptors))
        }
        guard memory > limit, !read(node).isLost else { return }
        lose(node, "uses \(Figures.bytes(memory)) of memory, more than \(Figures.bytes(limit)); killed")
        process.kill()
    }

    private func lose(_ node: Int, _ how: String) {
        change(node) { $0.isLost = true }
        notes.find("node \(node) \(how)")
    }

    private func read(_ node: Int) -> Node { state.withLock { $0[node - 1] } }
    private func change(_ node: Int, _ change: (inout Node) -> Void) { state.withLock { change(&$0[node - 1]) } }
}

/// Reads a process's memory from `/proc`.
enum ProcMemory {
    /// 0 if there is no such process.
    static func residentBytes(of pid: Int32) -> UInt64 {
        guard let text = try? String(contentsOfFile: "/proc/\(pid)/status", encoding: .utf8) else { return 0 }
        let line = text.split(separator: "\n").first { $0.hasPrefix("VmRSS:") }
        return (line?.split(whereSeparator: \.isWhitespace).dropFirst().first).flatMap { UInt64($0) }.map { $0 * 1024 } ?? 0
    }
}
