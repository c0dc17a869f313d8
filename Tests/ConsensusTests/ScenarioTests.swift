import Foundation
import Testing

@testable import Consensus

/// Runs the scripts in `Scenarios`. Each line is a command, and the lines between `----` and the next empty line are everything
/// that the replicas must do in response.
/// Set `UPDATE_SCENARIOS=1` to write what they do into the files; then review the difference.
@Suite struct ScenarioTests {
    static let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Scenarios")

    static let names: [String] = {
        let files = (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []
        return files.filter { $0.hasSuffix(".txt") }.sorted()
    }()

    @Test func `there are scenarios`() {
        #expect(Self.names.count >= 6)
    }

    @Test(arguments: names) func `the exchange is as written`(_ name: String) throws {
        let file = Self.folder.appending(path: name)
        let written = try String(contentsOf: file, encoding: .utf8)
        let happened = try ScenarioPlayer.play(written)
        if ProcessInfo.processInfo.environment["UPDATE_SCENARIOS"] == "1" {
            try happened.write(to: file, atomically: true, encoding: .utf8)
        }
        #expect(happened == written, "\(name) differs; run with UPDATE_SCENARIOS=1 and review the difference")
    }

    /// `UPDATE_SCENARIOS=1` must not record a misspelled command as one that does nothing.
    @Test func `an unknown command is an error`() {
        #expect(throws: ScenarioPlayer.UnknownCommand(name: "delivr")) { try ScenarioPlayer.play("cluster 3\ndelivr 1 2\n") }
    }
}

/// Runs one script and returns it with the actual responses in place of the expected ones.
///
/// Messages and writes wait until a command lets them through. Nodes are numbered from 1; a line that starts with `#` is a
/// comment.
///
///     cluster 3           Start nodes 1 to 3 with empty logs. `cluster 5 founders 3`: nodes 4 and 5 are no members yet.
///     times-out 1         Advance the clock of node 1 until its election timeout expires.
///     elapse 100          Advance all clocks by 100 ms. `elapse 100 2`: only the clock of node 2.
///     sync 1              Complete the pending writes of node 1.
///     deliver             Deliver the waiting messages, but not the replies to them. `deliver 1`: only those from node 1.
///                         `deliver 1 2`: from node 1 to node 2. `deliver * 2`: from any node to node 2.
///     drop 1 2            Discard waiting messages, selected as for `deliver`.
///     run                 Complete writes and deliver messages until none is left.
///     propose 1 x         Propose an entry with the payload "x" at node 1, if it leads.
///     read 1 7            Start a linearizable read with the number 7 at node 1.
///     lost 2 1            Tell node 2 that its connection to node 1 is closed.
///     compact 1           Take a snapshot of what node 1 has applied, and release its log up to there.
///     snapshot 1          Take that snapshot, but keep the log.
///     fetch 3             Complete the snapshot fetch that node 3 has started.
///     crash 1             Stop node 1. Its pending writes and the messages to and from it are lost.
///     restart 1           Start node 1 from its disk.
///     headroom 1 ample    Report the free disk space of node 1, as a `DiskHeadroom`.
///     shutdown 1          Ask node 1 to stop gracefully; a leader transfers its leadership.
///     cut 3               Discard messages to and from node 3 when they are delivered.
///     heal 3              End that cut.
///     show                Print the role, term, commit index and log of each running node.
///     change 1 to 1 2 4   Ask node 1 to make nodes 1, 2 and 4 the voters, if it may append a configuration.
///     cancel 1            Ask node 1 to cancel a change whose learners are catching up, on the same condition.
///     tick 1              Give node 1 a tick, on which a leader takes the next step of a change. No time passes.
///     members             Print the configuration in force at each running node, and whether it knows it as committed.
///     quietly run         Do any command, and print nothing but halts. For steps that other scenarios show.
enum ScenarioPlayer {
    struct UnknownCommand: Error, Equatable {
        let name: String
    }

    static func play(_ text: String) throws(UnknownCommand) -> String {
        var harness = ReplicaHarness()
        var result: [String] = []
        var skipping = false
        for line in text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init) {
            if line == "----" {
                skipping = true
            } else if line.isEmpty {
                skipping = false
            }
            if skipping { continue }
            if line.isEmpty {
                if result.last != "" { result.append("") }
            } else if line.hasPrefix("#") {
                result.append(line)
            } else {
                result.append(line)
                try perform(line.split(separator: " ").map(String.init), on: &harness)
                result.append("----")
                result += harness.transcript.take()
            }
        }
        while result.last == "" { result.removeLast() }
        return result.joined(separator: "\n") + "\n"
    }

    private static func perform(_ words: [String], on harness: inout ReplicaHarness) throws(UnknownCommand) {
        func node(_ offset: Int) -> NodeID { NodeID(UInt64(words[offset])!) }
        func matches(_ envelope: ReplicaHarness.Envelope) -> Bool {
            (words.count < 2 || words[1] == "*" || envelope.from == node(1)) && (words.count < 3 || envelope.to == node(2))
        }
        switch words[0] {
        case "cluster": harness.build(Int(words[1])!, founders: words.count > 3 ? Int(words[3])! : nil)
        case "times-out": harness.timeOut(node(1))
        case "elapse": harness.elapse(UInt64(words[1])!, only: words.count > 2 ? node(2) : nil)
        case "sync": harness.sync(node(1))
        case "deliver": harness.deliver(where: matches)
        case "drop": harness.drop(where: matches)
        case "run": harness.run()
        case "propose" where harness.nodes[node(1)]?.isLeader != true: harness.transcript.add("\(words[1]) does not lead")
        case "propose": harness.step(node(1), .propose(kind: .commands, payload: Array(words[2].utf8), commandCount: 1))
        case "read": harness.step(node(1), .read(UInt64(words[2])!))
        case "lost": harness.step(node(1), .connectionLost(node(2)))
        case "compact": harness.compact(node(1))
        case "snapshot": harness.compact(node(1), keepsLog: true)
        case "fetch": harness.fetch(node(1))
        case "crash": harness.crash(node(1))
        case "restart": harness.start(node(1))
        case "headroom": harness.step(node(1), .headroom(DiskHeadroom.allCases.first { $0.description == words[2] }!))
        case "shutdown": harness.step(node(1), .shutdown)
        case "cut": harness.setCut(node(1), true)
        case "heal": harness.setCut(node(1), false)
        case "show": show(&harness)
        case "change" where harness.nodes[node(1)]?.mayReconfigure != true,
            "cancel" where harness.nodes[node(1)]?.mayReconfigure != true:
            harness.transcript.add("\(words[1]) may not append a configuration")
        case "change": harness.change(at: node(1), to: words.indices.dropFirst(3).map(node))
        case "cancel": harness.step(node(1), .reconfigure(harness.nodes[node(1)]!.configuration.cancelled))
        case "tick": harness.step(node(1), .tick)
        case "members": showMembers(&harness)
        case "quietly":
            try perform(Array(words.dropFirst()), on: &harness)
            for line in harness.transcript.take() where line.contains("HALTS") { harness.transcript.add(line) }
        default: throw UnknownCommand(name: words[0])
        }
    }

    private static func showMembers(_ harness: inout ReplicaHarness) {
        for id in harness.nodes.keys.sorted() {
            let logged = harness.nodes[id]!.members.logged
            harness.transcript.add("\(id) \(Transcript.text(logged.latest))\(logged.pending == nil ? "" : " (not committed)")")
        }
    }

    private static func show(_ harness: inout ReplicaHarness) {
        for id in harness.nodes.keys.sorted() {
            let replica = harness.nodes[id]!
            let role =
                switch replica.role {
                case .follower: "follower"
                case .preCandidate: "pre-candidate"
                case .candidate: "candidate"
                case .leader: "leader"
                }
            let base = replica.log.base.index
            let log = (base..<replica.log.lastIndex).map { "\($0 + 1)/\(replica.log.term(at: $0 + 1)!)" }
            let behind = base > 0 ? " after \(base)/\(replica.log.base.term)" : ""
            harness.transcript.add(
                "\(id) \(role) term \(replica.term) commit \(replica.commit) log\(behind) [\(log.joined(separator: " "))]")
        }
    }
}
