import CommandSupport
import Foundation
import ProcessHarness
import Synchronization

// Changes of members, made with the commands and in the steps of Docs/Members.md.
extension FaultInjector {
    private static let maxVoters = 7
    /// What may happen while a change is in progress.
    private static let disturbances: [Fault?] =
        [nil, .kill(.one), .kill(.one), .kill(.all), .stop(.one), .restartLoop] + CutShape.allCases.map { .cut($0) }

    mutating func changeMembers(_ change: Fault.Change, _ order: [Int], _ episode: Episode) async throws {
        switch change {
        case .transferLeader:
            notes.tell("transfer-leader")
            // It may be refused, since a node may still be catching up after the last fault.
            if try await succeeds(harness.startCommand(["transfer-leader"])) { notes.count(.transfers) }
        case .growAndShrink where order.count < Self.maxVoters:
            let new = try await startSpares(ChaosMembers.spares)
            try await apply("add", leaving: [], joining: new, episode, luck: episode.luck)
            try await apply("remove", leaving: Array(order.prefix(new.count)), joining: [], episode, luck: episode.luck >> 32)
        case .replace, .replaceDead, .growAndShrink:
            let new = try await startSpares(1)
            if change == .replaceDead {
                harness.members.withLock { $0.leaving = [order[0]] }
                // Clients that know only this node need time to learn of the others.
                try await rest(.seconds(1))
                notes.tell("SIGKILL to \(names([order[0]]))")
                await nodes.kill([order[0]])
            }
            try await apply("replace", leaving: [order[0]], joining: new, episode, luck: episode.luck)
        }
    }

    private func startSpares(_ count: Int) async throws -> [Int] {
        let new = harness.members.withLock { $0.enrol(count) }
        try await reloadClusterFile()
        for node in new { try nodes.start(node) }
        return new
    }

    private func reloadClusterFile() async throws {
        // A node that is starting might read half of the file.
        try await rest(until: "all voters to answer") { nodes.up == Set(harness.voters) }
        try harness.writeClusterFile()
        for node in harness.voters { harness.cluster.process(of: node)?.signal(SIGHUP) }
    }

    /// Runs a subcommand of `members` during a fault, and repeats it until it succeeds.
    private mutating func apply(_ verb: String, leaving: [Int], joining: [Int], _ episode: Episode, luck: UInt64) async throws {
        let ids = harness.members.withLock { members in
            members.leaving = Set(leaving)
            return (leaving + joining).compactMap { members.ids[$0].map(String.init) }
        }
        let words = ["members", verb] + ids
        notes.tell("\(words.joined(separator: " ")), which are \(names(leaving + joining))")
        var process = try harness.startCommand(words + ["--yes"])
        if let fault = Self.disturbances[Int(luck % UInt64(Self.disturbances.count))] {
            try await rest(.milliseconds(Int64((luck >> 8) % 600)))
            if process.ended == nil { notes.count(.disturbedChanges) }
            var disturbance = episode
            disturbance.fault = fault
            try await perform(disturbance)
        }
        let deadline = ContinuousClock.now + Self.timeout
        while try await !succeeds(process) {
            guard .now < deadline else { throw CommandFailure.failed("'members \(verb)' keeps failing: \(process.lastLine)") }
            process = try harness.startCommand(words + ["--yes"])
        }
        _ = await harness.cluster.kill(leaving)
        for node in leaving { try FileManager.default.removeItem(atPath: harness.dataFolder(ofNode: node)) }
        harness.members.withLock { $0.complete(adding: joining) }
        try await reloadClusterFile()
        notes.count(.memberChanges)
        notes.tell("the voters are \(names(harness.voters))")
    }
}
