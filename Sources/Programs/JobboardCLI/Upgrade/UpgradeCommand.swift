import ArgumentParser

/// `jobboard upgrade`.
struct UpgradeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "upgrade",
        abstract: "Move a cluster to a newer data format.",
        subcommands: [UpgradeStatusCommand.self, UpgradeFinalizeCommand.self, UpgradeDataCommand.self])
}
