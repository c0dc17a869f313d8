import CommandSupport

/// The executable `jobboard`.
@main
enum EntryPoint {
    static func main() {
        // This must come first: it may replace the process's image, and with it threads, open files and signal handlers.
        if let name = CommandLine.arguments.dropFirst().first, AllocatorTuning.commands.contains(name) { AllocatorTuning.apply() }
        DeploymentCheck.blockWrites()
        if ReadingCommands.include(Array(CommandLine.arguments.dropFirst())) { InstalledCluster.allowGuessing() }
        CommandMain<RootCommand>.run()
    }
}
