import ArgumentParser
import CommandSupport
import DataUpgrade
import Consensus
import EventLog
import WireFormat

/// `jobboard log diff`.
struct LogDiffCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "diff",
        abstract: "Find the first entry in which the logs of two nodes differ.",
        discussion: """
            Compares the digests of the entries; the digest of an entry covers all entries before it. Nothing is changed, and \
            the nodes may be running. Logs may differ in entries that are not committed yet. Exits with 1 if they differ.

            Example:
              jobboard log diff node1-data node2-data
            """)

    @Argument(help: ArgumentHelp("A node's data folder.", valueName: "data-dir"), completion: .directory)
    var first: String

    @Argument(help: ArgumentHelp("Another node's data folder.", valueName: "other-data-dir"), completion: .directory)
    var second: String

    @OptionGroup var output: OutputOptions

    func run() async throws {
        for folder in [first, second] { try LegacyDataFolder.refuse(folder) }
        let reports = try [first, second].map { folder in
            try EventLog.scan(PosixDisk(path: folder, access: .reader)) { _ in false }
        }
        let difference = try LogDifference(reports[0], reports[1], names: (first, second))
        try output.print(difference.lines, ids: difference.parting.map { ["\($0)"] } ?? []) { difference.write(to: &$0) }
        if difference.parting != nil { throw CommandFailure(.failed, code: "different", "the logs differ") }
    }
}

/// How two logs of one cluster compare.
struct LogDifference {
    /// The first index where they have different entries.
    private(set) var parting: LogIndex?
    /// The last index up to which they are equal; nil when they have no index in common.
    private(set) var equalThrough: LogIndex?
    /// Indexes that could not be compared, because one of them lacks the entry.
    private(set) var unknown: UInt64 = 0
    private let reports: (LogReport, LogReport)
    private let names: (String, String)

    init(_ first: LogReport, _ second: LogReport, names: (String, String)) throws(CommandFailure) {
        guard first.cluster == second.cluster else {
            throw .failed("\(names.0) belongs to cluster \(first.identity.cluster), \(names.1) to \(second.identity.cluster)")
        }
        reports = (first, second)
        self.names = names
        let from = max(first.base.index, second.base.index)
        let through = min(first.last.index, second.last.index)
        guard from <= through else { return }
        for index in from...through {
            guard let one = first.summary(at: index), let other = second.summary(at: index) else {
                unknown += 1
                continue
            }
            guard one.digest == other.digest else {
                parting = index
                break
            }
            equalThrough = index
        }
    }

    /// The result as text.
    var lines: [String] {
        var lines: [String] = []
        if let parting {
            lines.append("the logs differ from entry \(parting) on\(equalThrough.map { ", equal up to entry \($0)" } ?? "")")
            lines += [describe(reports.0, names.0, parting), describe(reports.1, names.1, parting)]
        } else if let equalThrough {
            lines.append("equal up to entry \(equalThrough)\(rest)")
        } else {
            lines.append(
                "no entry in common: \(range(reports.0, names.0)), \(range(reports.1, names.1))")
        }
        if unknown > 0 { lines.append("\(Figures.grouped(unknown)) entries could not be compared: missing from one log") }
        return lines
    }

    func write(to json: inout JSONWriter) {
        json.field("differ_from", parting)
        json.field("equal_through", equalThrough)
        json.field("not_compared", unknown)
    }

    private var rest: String {
        let one = reports.0.last.index
        let other = reports.1.last.index
        if one == other { return "; neither has more" }
        let (name, more) = one > other ? (names.0, one - other) : (names.1, other - one)
        return "; \(name) has \(Figures.grouped(more)) more"
    }

    private func describe(_ report: LogReport, _ name: String, _ index: LogIndex) -> String {
        guard let entry = report.summary(at: index) else { return "  \(name): the entry is missing" }
        let committed = index <= report.commit ? "committed" : "not known to be committed"
        return "  \(name): term \(entry.term), digest \(entry.digest), \(committed)"
    }

    private func range(_ report: LogReport, _ name: String) -> String {
        report.last.index == report.base.index
            ? "\(name) has none after entry \(report.base.index)"
            : "\(name) has \(report.base.index + 1) to \(report.last.index)"
    }
}
