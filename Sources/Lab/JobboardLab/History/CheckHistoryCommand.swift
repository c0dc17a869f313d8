import ArgumentParser
import CommandSupport
import Simulation
import WireFormat

/// `jobboard-lab check-history`.
struct CheckHistoryCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check-history",
        abstract: "Check whether a history of client operations is linearizable.",
        discussion: """
            Reads one JSON operation per line: what a client requested and when, and what response it received and when. \
            Searches for an order in which each operation took effect at a single instant between those two times. An operation \
            without a response may have taken effect at any later time, or never. Prints one line per violation, and exits with \
            code 1 if there are any.

            Leases may expire at any time, unless --clock-slack bounds the clock skew. A claim without a response may end even \
            earlier, since the Swift library abandons one that arrives too late.

            Example:
              jobboard-lab check-history history.jsonl --clock-slack 2000
              jobboard-lab check-history client-*.jsonl
            """)

    @Argument(
        help: ArgumentHelp(
            "The history file, or - for standard input; several files are merged into one history.", valueName: "file"))
    var files: [String]

    @Option(help: ArgumentHelp("How early a lease may expire, in milliseconds.", valueName: "number"))
    var clockSlack: UInt64?

    @Flag(help: "Hold claims without a response to their leases too, as the simulator does.")
    var strictLeases = false

    func run() async throws {
        var history: [Simulation.Operation] = []
        for file in files { history += try await HistoryFile.read(file) }
        let slack = clockSlack.map { $0.multipliedReportingOverflow(by: 1000).partialValue }
        var checker = LinearizabilityChecker(clockSlack: slack, abandonsLateClaims: !strictLeases)
        let verdict = checker.check(history)
        var text = ""
        for violation in verdict.violations { text += "\(violation)\n" }
        for job in verdict.undecided { text += "job \(job): too many orderings to check\n" }
        text += "\(Figures.grouped(verdict.operations)) operations on \(Figures.grouped(verdict.jobs)) jobs, "
        text += "\(Figures.grouped(verdict.unknown)) of unknown outcome: "
        try Console.write(text + (verdict.isGood ? "linearizable\n" : "NOT shown to be linearizable\n"))
        guard verdict.isGood else {
            let count = verdict.violations.count
            let what = count > 0 ? "\(count) violations" : "\(verdict.undecided.count) jobs undecided"
            throw CommandFailure(.failed, code: count > 0 ? "violation" : "undecided", what)
        }
    }
}
