import ArgumentParser
import BoardRules
import CommandSupport
import WireFormat

/// `jobboard check memory`.
struct MemoryCheck: Check {
    static let configuration = CommandConfiguration(
        commandName: "memory", abstract: "Check that the jobs fit into the nodes' memory.",
        discussion: """
            It is a WARNING if more than 80 % of memory_bytes is used, and CRITICAL while posts or results are refused. The line \
            then says what takes the memory, and how to free it.

            Manual: Docs/Operating.md#memory
            """)

    private static let warningPercent: UInt64 = 80

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: CheckOutput

    func result() async throws -> CheckResult { Self.result(for: try await ClusterStatus.ask(cluster)) }

    static func result(for reports: [ClusterStatus.Report]) -> CheckResult {
        guard let leader = ClusterStatus.leader(reports) else {
            return CheckResult(.unknown, ClusterStatus.failure(reports)?.message ?? "no leader answered")
        }
        guard let memory = leader.memory else {
            return CheckResult(.unknown, "the leader knows no limit of its memory")
        }
        let state: CheckResult.State = memory.refused != .nothing ? .critical : memory.percent > warningPercent ? .warning : .ok
        return CheckResult(
            state, state == .ok ? memory.summary : "\(memory.summary); \(memory.remedy)",
            MemoryUse.Part.allCases.map { .init(name: $0.rawValue, value: memory.use[$0], unit: "B") })
    }
}
