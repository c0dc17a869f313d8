import ArgumentParser
import CommandSupport
import Foundation
import Simulation
import WireFormat

/// `jobboard-lab search`.
struct SearchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "search",
        abstract: "Explore the states that three or four nodes can reach within small bounds.",
        discussion: """
            While 'simulate' takes random paths, this command takes all of them: it copies the nodes' consensus state at every \
            branch, and tries each order in which messages arrive, are lost or repeated, writes complete, timeouts expire and \
            processes crash. States that differ only in the names of the nodes count as one.

            A search is complete if it has visited every state within its bounds. It stops early, without failing, when it \
            reaches --states or --depth. The last line says which happened.

            --named selects predefined bounds, which other options can change. Without it the search starts with three empty \
            nodes, and only the events that you enable can happen.

            Examples:
              jobboard-lab search --named figure-8
              jobboard-lab search --terms 1 --timeouts 2 --crashes 1 --messages 1
            """)

    @Option(
        help: ArgumentHelp(
            "Predefined bounds: \(SearchBounds.named.keys.sorted().joined(separator: ", ")).", valueName: "name"))
    var named: String?

    @Flag(help: "Search each of the predefined bounds in turn.")
    var allNamed = false

    @Option(help: ArgumentHelp("The highest term to explore, at most 6.", valueName: "number"))
    var terms: UInt64?

    @Option(help: ArgumentHelp("Commands that leaders append.", valueName: "number"))
    var proposals: Int?

    @Option(help: ArgumentHelp("Processes that crash and restart.", valueName: "number"))
    var crashes: Int?

    @Option(
        help: ArgumentHelp(
            "Disks that lose their vote and the end of their log, one at a time; their nodes then repair them.",
            valueName: "number"))
    var losses: Int?

    @Option(help: ArgumentHelp("Messages that are delivered twice.", valueName: "number"))
    var repeats: Int?

    @Option(help: ArgumentHelp("Election timeouts to explore.", valueName: "number"))
    var timeouts: Int?

    @Option(help: ArgumentHelp("Heartbeats that leaders send.", valueName: "number"))
    var beats: Int?

    @Option(help: ArgumentHelp("Connections that break.", valueName: "number"))
    var cuts: Int?

    @Option(help: ArgumentHelp("Reads that nodes receive.", valueName: "number"))
    var reads: Int?

    @Option(
        help: ArgumentHelp(
            "Copies that a client sends of one payload, each addressed to a leader's term.", valueName: "number"))
    var copies: Int?

    @Option(help: ArgumentHelp("Maximum number of messages in flight; any beyond that are lost.", valueName: "number"))
    var messages: Int?

    @Option(help: ArgumentHelp("Maximum path length. Default: no limit.", valueName: "number"))
    var depth: Int?

    @Option(help: ArgumentHelp("Maximum number of states to visit.", valueName: "number"))
    var states = 5_000_000

    @Flag(help: "Print the report as JSON.")
    var json = false

    func validate() throws {
        if let named, SearchBounds.named[named] == nil { throw ValidationError("unknown bounds '\(named)'") }
        if allNamed, named != nil { throw ValidationError("--all-named and --named can't be used together") }
        let counts = [proposals, crashes, losses, repeats, timeouts, beats, cuts, reads, copies, messages, depth, states]
        if counts.contains(where: { $0.map { $0 < 0 } ?? false }) { throw ValidationError("a bound can't be negative") }
        if !(0...200).contains(messages ?? 0) { throw ValidationError("--messages must be from 0 to 200") }
        if !(1...6).contains(terms ?? 1) { throw ValidationError("--terms must be from 1 to 6") }
    }

    private func bounds(_ named: String?) -> SearchBounds {
        var bounds = named.flatMap { SearchBounds.named[$0] } ?? .nothing
        bounds.terms = terms ?? bounds.terms
        bounds.proposals = proposals ?? bounds.proposals
        bounds.crashes = crashes ?? bounds.crashes
        bounds.losses = losses ?? bounds.losses
        bounds.repeats = repeats ?? bounds.repeats
        bounds.timeouts = timeouts ?? bounds.timeouts
        bounds.beats = beats ?? bounds.beats
        bounds.cuts = cuts ?? bounds.cuts
        bounds.reads = reads ?? bounds.reads
        bounds.copies = copies ?? bounds.copies
        bounds.messages = messages ?? bounds.messages
        bounds.depth = depth ?? bounds.depth
        bounds.states = states
        return bounds
    }

    func run() async throws {
        guard allNamed else {
            let end = try search(named)
            if !json { try Console.write("\nno violation; \(end.text)\n") }
            return
        }
        var ends: [(name: String, end: SearchEnd)] = []
        for name in SearchBounds.named.keys.sorted() {
            if !json { try Console.write("\n\(name)\n") }
            ends.append((name, try search(name)))
        }
        if !json { try Console.write("\n" + SearchEnd.summary(ends)) }
    }

    private func search(_ name: String?) throws -> SearchEnd {
        let bounds = bounds(name)
        var search = ExhaustiveSearch(bounds)
        let clock = ContinuousClock()
        let start = clock.now
        let report: SearchReport
        do {
            report = try search.run()
        } catch let failure as SearchFailure {
            for line in failure.description.split(separator: "\n") { Console.note(String(line)) }
            throw CommandFailure(.failed, code: "violation", failure.violation)
        }
        let seconds = (clock.now - start) / .seconds(1)
        let end = SearchEnd(report, within: bounds)
        try Console.write(json ? SearchText.json(report, seconds, name, end) : SearchText.table(report, seconds))
        return end
    }
}

/// Formats the results of `search` as text or JSON.
private enum SearchText {
    static func table(_ report: SearchReport, _ seconds: Double) -> String {
        var table = TextTable([.init("SEARCH"), .init("", .right)])
        table.add(["states", Figures.grouped(report.states)])
        table.add(["transitions", Figures.grouped(report.transitions)])
        table.add(["depth", Figures.grouped(report.depth)])
        table.add(["exhausted", report.isExhausted ? "yes" : "no"])
        table.add(["violations", "0"])
        table.add(["seconds", Figures.fixed(seconds, 1)])
        for (name, count) in coverage(report) { table.add([name, Figures.grouped(count)]) }
        return table.text
    }

    private static func coverage(_ report: SearchReport) -> [(String, Int)] {
        [
            ("states pruned by term", report.cutOff), ("states with a leader", report.led),
            ("states with two leaders", report.twiceLed), ("longest committed", report.longestCommitted),
            ("truncations", report.truncations), ("confirmed reads", report.confirmedReads),
            ("lossy crashes", report.lossyCrashes), ("returns after a loss", report.returns),
            ("states with a refused client", report.refused), ("states after a change", report.changed),
        ]
    }

    static func json(_ report: SearchReport, _ seconds: Double, _ name: String?, _ end: SearchEnd) -> String {
        var writer = JSONWriter()
        writer.beginObject()
        writer.field("named", name)
        writer.field("states", UInt64(report.states))
        writer.field("transitions", UInt64(report.transitions))
        writer.field("depth", UInt64(report.depth))
        writer.field("exhausted", report.isExhausted)
        writer.field("stopped_by", end.limit)
        writer.field("violations", UInt64(0))
        writer.field("wall_ms", UInt64(seconds * 1000))
        for (name, count) in coverage(report) {
            writer.field(name.replacingOccurrences(of: " ", with: "_"), UInt64(count))
        }
        writer.endObject()
        writer.endLine()
        return writer.text
    }
}
