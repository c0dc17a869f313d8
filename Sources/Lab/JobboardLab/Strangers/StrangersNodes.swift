import CommandSupport
import Foundation
import ProcessHarness
import Synchronization

/// Watches the nodes' processes: whether they run, and how much memory and how many descriptors they use. Kills a node that
/// exceeds its memory limit, as the kernel would.
final class StrangersNodes: Sendable {
    struct Peak: Sendable {
        var memoryBytes: UInt64 = 0
        var descriptors = 0
    }

    private struct Node {
        /// The process exited unexpectedly or was killed for its memory.
        var isLost = false
        var peak = Peak()
        var memoryBytes: UInt64 = 0
    }

    private static let pause: Duration = .milliseconds(200)

    private let harness: StrangersHarness
    private let notes: ChaosNotes
    private let memoryLimit: UInt64
    private let state: Mutex<[Node]>

    init(_ harness: StrangersHarness, _ notes: ChaosNotes, memoryLimit: UInt64) {
        self.harness = harness
        self.notes = notes
        self.memoryLimit = memoryLimit
        state = Mutex(Array(repeating: Node(), count: harness.nodeCount))
    }

    var peaks: [Peak] { state.withLock { $0.map(\.peak) } }
    /// The memory in use now.
    var memory: [UInt64] { state.withLock { $0.map(\.memoryBytes) } }
    /// Nodes that exited unexpectedly or were killed for their memory.
    var lost: [UInt64] { state.withLock { nodes in nodes.indices.filter { nodes[$0].isLost }.map { UInt64($0 + 1) } } }
    var pids: [Int32] { (1...harness.nodeCount).compactMap { harness.cluster.process(of: $0)?.pid } }

    func start(_ node: UInt64) throws(CommandFailure) {
        try harness.startNode(Int(node))
        state.withLock { $0[Int(node) - 1].isLost = false }
    }

    /// Sends SIGKILL and waits until the process is gone.
    func kill(_ node: UInt64) async {
        await harness.cluster.kill([Int(node)])
    }

    /// Sends SIGTERM to all nodes; each must exit cleanly.
    func stop() async {
        for bad in await harness.cluster.stopAll() {
            notes.find("node \(bad.node) ended with \(bad.end) on SIGTERM: \(bad.lastLine)")
        }
    }

    /// Kills all remaining processes.
    func clear() async {
        await harness.cluster.kill(Array(1...harness.nodeCount))
    }

    /// Runs until the task is cancelled.
    func watch() async {
        while !Task.isCancelled {
            for end in harness.cluster.unexpectedEnds where !state.withLock({ $0[end.node - 1].isLost }) {
                lose(end.node, "node \(end.node) ended with \(end.end): \(end.lastLine)")
            }
            for node in 1...harness.nodeCount where harness.cluster.isRunning(node) { look(node) }
            try? await Task.sleep(for: Self.pause)
        }
    }

    private func lose(_ node: Int, _ finding: String) {
        state.withLock { $0[node - 1].isLost = true }
        notes.find(finding)
    }

    private func look(_ node: Int) {
        guard let process = harness.cluster.process(of: node) else { return }
        let memory = ProcMemory.residentBytes(of: process.pid)
        let descriptors = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(process.pid)/fd").count) ?? 0
        let isLost = state.withLock { nodes in
            nodes[node - 1].memoryBytes = memory
            nodes[node - 1].peak.memoryBytes = max(nodes[node - 1].peak.memoryBytes, memory)
            nodes[node - 1].peak.descriptors = max(nodes[node - 1].peak.descriptors, descriptors)
            return nodes[node - 1].isLost
        }
        guard memory > memoryLimit, !isLost else { return }
        lose(node, "node \(node) uses \(Figures.bytes(memory)) of memory, more than \(Figures.bytes(memoryLimit)); killed")
        process.kill()
    }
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
