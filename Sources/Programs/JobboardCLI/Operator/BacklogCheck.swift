import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard check backlog`.
struct BacklogCheck: Check {
    static let configuration = CommandConfiguration(
        commandName: "backlog", abstract: "Check how many jobs are ready on a board, and how long the oldest has waited.",
        discussion: "Jobs that are delayed or backing off are not ready. A board that does not exist has no backlog.")

    @Option(name: .shortAndLong, help: ArgumentHelp("WARNING with more ready jobs than this.", valueName: "number"))
    var warning: UInt64?

    @Option(name: .shortAndLong, help: ArgumentHelp("CRITICAL with more ready jobs than this.", valueName: "number"))
    var critical: UInt64?

    @Option(help: ArgumentHelp("WARNING if the oldest ready job has waited longer.", valueName: "duration"))
    var warningAge: Duration = .seconds(900)

    @Option(help: ArgumentHelp("CRITICAL if the oldest ready job has waited longer.", valueName: "duration"))
    var criticalAge: Duration?

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: CheckOutput

    func result() async throws -> CheckResult {
        result(for: try await cluster.withClient(board: board.board) { try await $0.boardStatusOrEmpty() }, at: .now)
    }

    func result(for status: BoardStatus, at now: JobTimestamp) -> CheckResult {
        let waited = status.readySince.map { max(0, now.milliseconds - $0.milliseconds) }
        let oldest = waited.map { ", the oldest for \(DurationText.say(milliseconds: $0))" } ?? ""
        let ready = status.ready - min(status.ready, Int(clamping: status.summary.flow.limited))
        return CheckResult(
            .ok, "\(ready) ready on board \(status.name)\(oldest)" + (status.pauses.isEmpty ? "" : "; paused"),
            [
                .init(name: "ready", value: UInt64(ready), warning: warning, critical: critical),
                .init(
                    name: "age", value: UInt64(waited ?? 0) / 1000, unit: "s", warning: Self.seconds(warningAge),
                    critical: criticalAge.map(Self.seconds)),
            ])
    }

    private static func seconds(_ duration: Duration) -> UInt64 { UInt64(clamping: duration.inMilliseconds / 1000) }
}
