import Glibc
import Simulation

/// Looks for a violation in the sources that it was built from, in one of these ways:
///
///     MutantHunt simulator NODES SEEDS [FIRST]   whole clusters, with seeds from FIRST (default 1) to SEEDS
///     MutantHunt members NODES SEEDS [FIRST]     the same, but only the seeds with changes of members
///     MutantHunt flow NODES SEEDS [FIRST]        the same, but only those with groups, schedules and dependencies
///     MutantHunt archive NODES SEEDS [FIRST]     the same, but only those with journals and finished jobs
///     MutantHunt workflows NODES SEEDS [FIRST]   the same, but only those with workflows
///     MutantHunt chats NODES SEEDS [FIRST]       the same, but only those with conversations
///     MutantHunt disks NODES SEEDS [FIRST]       the same, but only those with full disks and details files
///     MutantHunt stops NODES SEEDS [FIRST]       the stops that `check quorum` approves under random cuts
///     MutantHunt takeover SEEDS [FIRST]          a leader that is cut off from two of five nodes, while a third is full
///     MutantHunt room SEEDS [FIRST]              backlogs that are drained with tight memory or disks
///     MutantHunt laws SEEDS [FIRST]              the same with disks that others fill to the last byte
///     MutantHunt log SEEDS [FIRST]               one log on one disk, with the same seeds
///     MutantHunt search NAME                     all states within the bounds of that name
///
/// Prints each seed before it runs, so that the last line names it if an invariant ends the process. Exit code 0: no violation.
/// Exit code 3: the last two lines are `found` and the violation. Any other: the hunt itself failed.
@main struct MutantHunt {
    /// As long as in the tests: many short runs find more than a few long ones.
    private static let milliseconds: UInt64 = 5000

    static func main() {
        let words = Array(CommandLine.arguments.dropFirst())
        switch (words.first, words.count) {
        case ("simulator", 3...4), ("members", 3...4), ("flow", 3...4), ("archive", 3...4), ("workflows", 3...4),
            ("sickness", 3...4), ("disks", 3...4), ("chats", 3...4):
            guard let nodes = Int(words[1]), (1...15).contains(nodes) else { usage() }
            sweep(words[2...]) { seed in
                if words[0] == "members", !Feature.members.isDrawn(by: seed) { return }
                if words[0] == "flow", !Feature.groups.isDrawn(by: seed) { return }
                if words[0] == "archive", !Feature.journals.isDrawn(by: seed) || !Feature.results.isDrawn(by: seed) { return }
                if words[0] == "workflows", !Feature.workflows.isDrawn(by: seed) { return }
                if words[0] == "chats", !Feature.conversations.isDrawn(by: seed) { return }
                if words[0] == "sickness", FaultPlan(seed: seed).sicknessTrial == 0 { return }
                if words[0] == "disks", !FaultPlan.fillsDisksWithDetails(seed: seed) { return }
                var cluster = SimulatedCluster(seed: seed, nodes: nodes)
                _ = try cluster.run(milliseconds: milliseconds)
            }
        case ("stops", 3...4):
            guard let nodes = Int(words[1]), (3...15).contains(nodes) else { usage() }
            var tally = StopTrial.Tally()
            sweep(words[2...]) { try StopTrial(seed: $0, nodes: nodes).run(into: &tally) }
        case ("takeover", 2...3): sweep(words[1...]) { try TakeoverTrial(seed: $0).run() }
        case ("room", 2...3):
            var tally = RoomTrial.Tally()
            sweep(words[1...]) { try RoomTrial(seed: $0).run(into: &tally) }
        case ("laws", 2...3):
            var tally = DiskTrial.Tally()
            sweep(words[1...]) { try DiskTrial(seed: $0).run(into: &tally) }
        case ("details", 2...3): sweep(words[1...]) { _ = try DetailsTrial(seed: $0).run() }
        case ("log", 2...3):
            sweep(words[1...]) { try LogTrial.run(seed: $0) }
        case ("search", 2):
            guard let bounds = SearchBounds.named[words[1]] else { usage() }
            search(bounds)
        default: usage()
        }
    }

    /// `seeds`: the last seed, optionally followed by the first.
    private static func sweep(_ seeds: ArraySlice<String>, _ run: (UInt64) throws -> Void) {
        guard let last = UInt64(seeds.first!), let first = UInt64(seeds.dropFirst().first ?? "1"), first <= last else { usage() }
        for seed in first...last {
            say("seed \(seed)")
            do { try run(seed) } catch { found("\(error)") }
        }
    }

    private static func search(_ bounds: SearchBounds) {
        var search = ExhaustiveSearch(bounds)
        do {
            let report = try search.run()
            say("states \(report.states)")
            guard report.isExhausted else {
                say("the search did not visit all states")
                exit(2)
            }
        } catch let failure as SearchFailure {
            for line in failure.path { say(line) }
            say("states \(failure.states)")
            found(failure.violation)
        } catch {
            found("\(error)")
        }
    }

    private static func found(_ violation: String) -> Never {
        say("found")
        say(violation)
        exit(3)
    }

    private static func usage() -> Never {
        say("usage: MutantHunt simulator|members|flow|archive|workflows|chats|sickness|disks|stops NODES SEEDS [FIRST]")
        say("       MutantHunt takeover|room|laws|details|log SEEDS [FIRST] | search NAME")
        exit(64)
    }

    /// Writes without a buffer, whose contents would be lost if an invariant ends the process.
    private static func say(_ line: String) {
        let bytes = Array((line + "\n").utf8)
        _ = bytes.withUnsafeBytes { write(STDOUT_FILENO, $0.baseAddress, $0.count) }
    }
}
