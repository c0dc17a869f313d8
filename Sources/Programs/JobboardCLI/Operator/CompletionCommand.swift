import ArgumentParser
import CommandSupport

/// `jobboard completion`.
struct CompletionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "completion",
        abstract: "Print a completion script for a shell.",
        discussion: """
            The Debian package installs these scripts.

            Examples:
              source <(jobboard completion bash)
              jobboard completion zsh > "${fpath[1]}/_jobboard"
              jobboard completion fish > ~/.config/fish/completions/jobboard.fish
            """)

    enum Shell: String, ExpressibleByArgument, CaseIterable {
        case bash, zsh, fish
    }

    @Argument(help: "The shell.")
    var shell: Shell

    func run() throws {
        let known: CompletionShell =
            switch shell {
            case .bash: .bash
            case .zsh: .zsh
            case .fish: .fish
            }
        try Console.write(RootCommand.completionScript(for: known) + "\n")
    }
}
