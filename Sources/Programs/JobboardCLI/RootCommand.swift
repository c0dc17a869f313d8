import ArgumentParser

/// `jobboard`. Each subcommand has its own file.
struct RootCommand: AsyncParsableCommand {
    /// This program's version.
    static let number = "0.7.0"

    static let configuration = CommandConfiguration(
        commandName: "jobboard",
        abstract: "A replicated job board: post work, claim it, consume it exactly once.",
        discussion: """
            Start with 'jobboard demo': it runs a temporary cluster, processes 10,000 jobs, kills the leader along the way, and \
            checks that every job was consumed exactly once.

            Exit codes: 0 ok, 1 failed, 2 usage, 3 not found, 4 refused, 5 unavailable, 6 not allowed, 7 nothing to claim in \
            time, 8 outcome unknown.

            Examples:
              jobboard serve
              jobboard post resize --details '{"width":640}'
              jobboard work --who me -- ./resize.sh

            Manual: Docs/CommandLine.md, Docs/CommandReference.md
            """,
        version: "jobboard \(number)",
        groupedSubcommands: [
            CommandGroup(name: "Start here", subcommands: [DemoCommand.self]),
            CommandGroup(
                name: "Jobs",
                subcommands: [
                    PostCommand.self, ListCommand.self, ShowCommand.self, ClaimCommand.self, ExtendCommand.self,
                    AbandonCommand.self, ConsumeCommand.self, OwnerCommand.self, HistoryCommand.self, CountCommand.self,
                    WaitCommand.self, ParentsCommand.self, DependantsCommand.self, ExplainCommand.self, ExplainClaimCommand.self,
                ]),
            CommandGroup(
                name: "Workflows",
                subcommands: [
                    SignalCommand.self, AskCommand.self, FollowCommand.self, LogsCommand.self, StepsCommand.self,
                    AcceptCommand.self, StepCommand.self, EmitCommand.self, ClockCommand.self,
                ]),
            CommandGroup(
                name: "Maintenance",
                subcommands: [
                    CancelCommand.self, TrashCommand.self, RestoreCommand.self, PurgeCommand.self, SetCommand.self,
                    ReleaseCommand.self,
                    BulkCommand.self, ErasePurgedCommand.self,
                ]),
            CommandGroup(name: "Boards", subcommands: [BoardCommand.self, GroupCommand.self, ScheduleCommand.self]),
            CommandGroup(name: "Long-running", subcommands: [WorkCommand.self, WatchCommand.self]),
            CommandGroup(name: "Workers", subcommands: [EntitiesCommand.self, SessionsCommand.self]),
            CommandGroup(
                name: "Nodes",
                subcommands: [
                    ServeCommand.self, GatewayCommand.self, StatusCommand.self, CheckCommand.self, TransferLeaderCommand.self,
                    MembersCommand.self, UpgradeCommand.self, ResumeNodeCommand.self, RetireGenerationCommand.self,
                    DeclareLostCommand.self, AcknowledgeLossCommand.self, LogCommand.self, BenchCommand.self,
                ]),
            CommandGroup(name: "Backups", subcommands: [BackupCommand.self, RestoreBackupCommand.self]),
            CommandGroup(name: "Security", subcommands: [CertsCommand.self, TokensCommand.self, SecretCommand.self]),
            CommandGroup(name: "Shell", subcommands: [CompletionCommand.self]),
        ])
}
