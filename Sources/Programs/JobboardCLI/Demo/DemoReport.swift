import BoardRules
import CommandSupport
import ProcessHarness
import WireFormat

/// The result of the demo.
struct DemoReport {
    private static let shownFindings = 20
    private static let board = "default"
    private static let debugNote = "\n          this is a debug build; 'Scripts/demo --release' shows the real rate"

    let verdict: DemoVerdict
    private let ending: DemoScenario.Ending
    private let summary: LogReplay.Summary
    private let nodes: Int

    /// Reads and checks every node's log.
    init(_ ending: DemoScenario.Ending, _ cluster: TemporaryCluster) throws {
        var logs: [DemoVerdict.NodeLog] = []
        var summaries: [LogReplay.Summary] = []
        for node in 1...cluster.nodeCount {
            let (log, summary) = try Self.read(cluster.dataFolder(of: node), UInt64(node), through: ending.commit)
            logs.append(log)
            summaries.append(summary)
        }
        self.ending = ending
        verdict = DemoVerdict(posted: ending.posted, records: ending.records, logs: logs)
        summary = summaries[0]
        nodes = cluster.nodeCount
    }

    private static func read(
        _ folder: String, _ node: UInt64, through commit: UInt64
    ) throws -> (DemoVerdict.NodeLog, LogReplay.Summary) {
        var log = DemoVerdict.NodeLog(node: node)
        let summary = try LogReplay(folder: folder).replay(through: commit) { _, events in
            for event in events {
                var writer = JSONWriter()
                writer.write(event)
                log.add(event, text: writer.bytes, board: board)
            }
        }
        return (log, summary)
    }

    func text(_ printer: ProgressPrinter, keptFolder: String?) -> String {
        let rate = Double(ending.posted.count) / max(0.001, ending.workTime.inSeconds)
        let ratio = Double(summary.rawBytes) / Double(max(1, summary.storedBytes))
        let reigns = ending.reigns.map { "node \($0.node) in term \($0.term) from \(printer.seconds($0.since)) s" }
        var lines: [String] = [
            "",
            "jobs      \(Figures.grouped(ending.posted.count)) posted, claimed and consumed in "
                + "\(Figures.fixed(ending.workTime.inSeconds, 1)) s: \(Figures.grouped(Int(rate))) jobs/s, including the "
                + "fail-over" + (BuildKind.isDebug ? Self.debugNote : ""),
            "gap       \(Self.milliseconds(ending.gap.gapAfterKill)) without an acknowledgement after the leader was "
                + "killed; longest overall \(Self.milliseconds(ending.gap.longestGap)) "
                + "(\(Figures.grouped(ending.gap.acknowledged)) probes)",
            "leaders   \(reigns.joined(separator: "; "))",
            "log       \(Figures.grouped(summary.events)) events in \(Figures.grouped(summary.blocks)) blocks; "
                + "\(Figures.bytes(summary.rawBytes)) raw, \(Figures.bytes(summary.storedBytes)) compressed "
                + "(\(Figures.fixed(ratio, 1)) : 1)",
        ]
        lines += verdictLines
        if let keptFolder { lines.append("kept      \(keptFolder)") }
        return lines.map { $0 + "\n" }.joined()
    }

    private static func milliseconds(_ duration: Duration) -> String {
        "\(Figures.grouped(duration.inMilliseconds)) ms"
    }

    private var verdictLines: [String] {
        guard !verdict.isGood else {
            return [
                "verdict   GOOD: every job was consumed exactly once, according to the workers and the "
                    + "\(nodes == 1 ? "node's log" : "identical logs of all \(nodes) nodes")"
            ]
        }
        var lines = ["verdict   BAD: \(Figures.grouped(verdict.findings.count)) findings"]
        lines += verdict.findings.prefix(Self.shownFindings).map { "          \($0)" }
        if verdict.findings.count > Self.shownFindings { lines.append("          …") }
        return lines
    }
}
