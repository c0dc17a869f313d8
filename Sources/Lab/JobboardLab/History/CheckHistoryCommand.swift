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
            Reads one operation per line, as JSON: what a client asked, when it asked, and when and what it was answered.
            Looks for an order in which each operation took effect at one moment between the two times. An operation without
            an answer may have happened at any later time or never. Prints one line per violation; the exit code is then 1.

            Leases may expire at any time, unless --clock-slack says how far the clocks can have been apart.

            Example:
              jobboard-lab check-history history.jsonl --clock-slack 2000
              jobboard-lab check-history client-*.jsonl
            """)

    @Argument(help: ArgumentHelp("The history, or - for standard input; several files are one history.", valueName: "file"))
    var files: [String]

    @Option(help: ArgumentHelp("The most by which a lease can expire too early, in milliseconds.", valueName: "number"))
    var clockSlack: UInt64?

    func run() async throws {
        var history: [Simulation.Operation] = []
        for file in files { history += try await HistoryFile.read(file) }
        var checker = LinearizabilityChecker(clockSlack: clockSlack.map { $0.multipliedReportingOverflow(by: 1000).partialValue })
        let verdict = checker.check(history)
        var text = ""
        for violation in verdict.violations { text += "\(violation)\n" }
        for job in verdict.undecided { text += "job \(job): too many orders to try\n" }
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
