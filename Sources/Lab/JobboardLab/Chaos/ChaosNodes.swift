import CommandSupport
import ProcessHarness
import Synchronization

/// Starts, stops and restarts the nodes, and tracks which of them should be serving.
final class ChaosNodes: Sendable {
    private struct Node {
        var isStopped = false
        /// The disk is full or was until just now, so the node may exit for that reason.
        var isFull = false
        var lastStart: ContinuousClock.Instant?
        /// The node has answered since its last start, so it has read its log.
        var hasAnswered = false

        var mayServe: Bool { hasAnswered && !isStopped && !isFull }
    }

    /// The shortest time between two restarts of a node that keeps exiting.
    private static let pause: Duration = .seconds(1)
    private static let diskWords = ["disk failed", "No space left", "no space left", "noSpace"]

    private let harness: ChaosHarness
    private let notes: ChaosNotes
    private let state: Mutex<[Node]>

    init(_ harness: ChaosHarness, _ notes: ChaosNotes) {
        self.harness = harness
        self.notes = notes
        state = Mutex(Array(repeating: Node(), count: harness.machines.count))
    }

    /// The voters that should be serving now.
    var up: Set<Int> {
        state.withLock { nodes in
            Set(harness.voters.filter { nodes[$0 - 1].mayServe && harness.cluster.isRunning($0) })
        }
    }

    func start(_ node: Int) throws(CommandFailure) {
        try harness.startNode(node)
        change(node) { node in
            node.isStopped = false
            node.hasAnswered = false
            node.lastStart = .now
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

    /// Called when a node has answered.
    func answered(_ node: Int) {
        change(node) { $0.hasAnswered = true }
    }

    func setFull(_ isFull: Bool, _ node: Int) {
        change(node) { $0.isFull = isFull }
    }

    private func change(_ node: Int, _ change: (inout Node) -> Void) {
        state.withLock { change(&$0[node - 1]) }
    }

    func hasEnded(_ node: Int) -> Bool {
        harness.cluster.process(of: node)?.ended != nil
    }

    /// Restarts nodes that exited without being killed. That is a violation unless their disk is full, or they were removed.
    func lookAfter() throws(CommandFailure) {
        for end in harness.cluster.unexpectedEnds {
            let node = state.withLock { $0[end.node - 1] }
            if node.isFull { continue }
            if end.end == .exited(2), harness.members.withLock({ $0.leaving.contains(end.node) }) { continue }
            if let last = node.lastStart, .now - last < Self.pause { continue }
            if !harness.disks.isEmpty, Self.diskWords.contains(where: { end.lastLine.contains($0) }) {
                notes.count(.endedForDisk)
                notes.tell("node \(end.node) exited because disks are nearly full; restarted")
            } else {
                notes.find("node \(end.node) exited unexpectedly with \(end.end): \(end.lastLine)")
            }
            try restart([end.node])
        }
    }

    /// Sends SIGTERM to all nodes; each must exit cleanly.
    func end() async {
        for bad in await harness.cluster.stopAll() {
            notes.find("node \(bad.node) ended with \(bad.end) on SIGTERM: \(bad.lastLine)")
        }
    }
}
