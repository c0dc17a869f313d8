import ArgumentParser
import CommandSupport
import TestSupport
import Testing

@testable import JobboardCLI

/// What holds for all commands. A new command has to be named in one of these lists, or gets its options from a shared group.
@Suite struct CommandLineRuleTests {
    /// What they print has its own form: the course of a run, a node's log lines, a secret, a script, a line for Nagios, or
    /// the values of a job.
    private static let withoutOutput: Set = [
        "bench", "check backlog", "check disk", "check lag", "check livez", "check readyz", "completion", "demo", "gateway",
        "secret new", "serve", "work", "certs ca", "certs gateway", "certs node", "tokens add", "tokens revoke",
        "resume-node", "retire-generation", "step call", "step call-all", "step run", "step sleep", "step wait", "check quorum",
        "check archive", "check memory", "check details", "step first", "step continue-with", "step version",
        "clock now", "clock advance", "step answer", "ask", "emit", "follow", "logs",
    ]

    /// They destroy something, take it away from others, or change very many jobs.
    private static let destructive: Set = [
        "bulk cancel-jobs", "bulk purge", "bulk restore", "bulk retry", "bulk set", "bulk trash",
        "purge", "release", "restore", "set", "trash",
        "tokens revoke", "upgrade finalize", "members add", "members replace", "members remove", "members cancel",
        "group delete", "schedule delete", "board copy", "declare-lost", "erase-purged", "retire-generation", "acknowledge-loss",
    ]

    /// What they do can be undone, or is what workers do all the time.
    private static let harmless: Set = [
        "accept", "abandon", "bench", "board list", "board pause", "board resume", "board set", "board show", "bulk cancel",
        "bulk list", "group pause", "group resume",
        "claim", "consume", "count", "demo", "entities", "explain", "explain-claim", "extend", "gateway", "history", "list",
        "log diff", "log dump", "log verify", "owner", "post", "secret new", "serve", "sessions", "show", "status", "watch",
        "work", "check backlog", "check disk", "check lag", "check livez", "check readyz", "completion", "transfer-leader",
        "certs ca", "certs gateway", "certs node", "tokens add", "tokens list", "wait", "cancel", "dependants", "parents",
        "backup create", "backup inspect", "backup verify", "restore-backup", "upgrade data", "upgrade status",
        "members list", "group list", "group set", "group show", "schedule list", "schedule next", "schedule pause",
        "schedule resume", "schedule run", "schedule set", "schedule show", "resume-node", "signal", "steps", "step call",
        "step call-all", "step run", "step sleep", "step wait", "check quorum", "check archive", "step first",
        "step continue-with", "step version", "check memory", "check details", "clock now", "clock advance",
        "step answer", "ask", "emit", "follow", "logs",
    ]

    /// The options that say where and how, by the names of their variables.
    private static let common = [
        "nodes": "JOBBOARD_NODES", "config": "JOBBOARD_CONFIG", "timeout": "JOBBOARD_TIMEOUT", "board": "JOBBOARD_BOARD",
        "output": "JOBBOARD_OUTPUT", "who": "JOBBOARD_WHO",
    ]

    @Test func `every command that prints takes -o`() throws {
        for command in try CommandLineCommand.all() where !Self.withoutOutput.contains(command.name) {
            let output = command.arguments.first { $0.longName == "output" }
            #expect(output?.names?.contains { $0.kind == "short" && $0.name == "o" } == true, "'\(command.name)' lacks -o")
        }
    }

    @Test func `commands that destroy take --dry-run and --yes`() throws {
        for command in try CommandLineCommand.all() {
            let isDestructive = Self.destructive.contains(command.name)
            #expect(
                isDestructive != Self.harmless.contains(command.name),
                "say here whether '\(command.name)' is destructive or harmless")
            #expect(!isDestructive || command.options.isSuperset(of: ["dry-run", "yes"]), "'\(command.name)'")
        }
    }

    @Test func `options that say where and how have a variable, and all options of what runs for long`() throws {
        for command in try CommandLineCommand.all() {
            // The number of nodes to start is no address.
            for option in command.arguments where option.kind == "option" && option.valueName != "number" {
                guard let name = option.longName, let variable = Self.common[name] else { continue }
                // A benchmark must not run on the board on which people work.
                if command.name == "bench", name == "board" { continue }
                #expect(option.variable == variable, "--\(name) of '\(command.name)'")
            }
            guard ["gateway", "serve", "work"].contains(command.name) else { continue }
            for option in command.arguments where option.kind == "option" && option.shouldDisplay {
                #expect(option.variable != nil, "--\(option.longName ?? "") of '\(command.name)' has no variable")
            }
        }
    }

    @Test(.long) func `an error about a value says how to write it`() throws {
        var refused = 0
        var seen: Set<[String?]> = []
        for command in try CommandLineCommand.all() {
            for argument in command.arguments where argument.kind != "flag" && argument.valueName != "command" {
                // Most commands share their options, and each error takes the parser a third of a second.
                guard seen.insert([argument.longName, argument.valueName, argument.abstract]).inserted else { continue }
                let typed = command.words + [argument.longName.map { "--\($0)=?" } ?? "?"]
                do {
                    // Parsing from the root would describe all commands each time.
                    _ = try CommandWords(typed, of: RootCommand.self).command.parseAsRoot(Array(typed.suffix(1)))
                } catch {
                    let message = CommandFailure(error).message
                    guard message.contains("is invalid for") else { continue }
                    refused += 1
                    #expect(message.contains(": expected ") || message.contains("Please provide one of"), "\(typed): \(message)")
                }
            }
        }
        #expect(refused > 50)
    }

    /// The parser finds a missing name by reflection, at each start and whichever command is run.
    @Test func `every command states its name`() {
        var rest: [any ParsableCommand.Type] = [RootCommand.self]
        while let command = rest.popLast() {
            let configuration: CommandConfiguration = command.configuration
            let name: String? = configuration.commandName
            let abstract: String = configuration.abstract
            #expect(name != nil, "\(abstract)")
            rest.append(contentsOf: configuration.subcommands)
        }
    }
}
