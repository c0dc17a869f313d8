import ArgumentParser
import CommandSupport
import Testing

@testable import JobboardCLI

@Suite struct EnvironmentOptionsTests {
    private func added(_ typed: [String], _ environment: [String: String]) throws -> [String] {
        try EnvironmentOptions(addedTo: typed, of: RootCommand.self, from: environment).arguments
    }

    @Test func `a variable gives an option that is not typed`() throws {
        let environment = ["JOBBOARD_BOARD": "mail", "JOBBOARD_TIMEOUT": "3s", "JOBBOARD_WHO": ""]
        #expect(try added(["count", "--stale"], environment) == ["count", "--board=mail", "--timeout=3s", "--stale"])
        #expect(try added(["count", "--board", "a", "--timeout=1s"], environment) == ["count", "--board", "a", "--timeout=1s"])
        #expect(try added(["board", "list", "-o", "id"], ["JOBBOARD_OUTPUT": "json"]) == ["board", "list", "-o", "id"])
    }

    @Test func `any other option has a variable named after its command`() throws {
        #expect(try added(["post", "a"], ["JOBBOARD_POST_MAX_FAILURES": "3"]) == ["post", "--max-failures=3", "a"])
        #expect(try added(["count"], ["JOBBOARD_COUNT_STALE": "true"]) == ["count", "--stale"])
        #expect(try added(["count"], ["JOBBOARD_COUNT_STALE": "0", "JOBBOARD_LIST_STALE": "1"]) == ["count"])
        #expect(throws: CommandFailure.self) { try added(["count"], ["JOBBOARD_COUNT_STALE": "perhaps"]) }
        #expect(try added(["bulk", "purge"], ["JOBBOARD_BULK_PURGE_YES": "1"]) == ["bulk", "purge"])
    }

    @Test(arguments: [("bootstrap", "local-nodes"), ("begin", "nodes-own")])
    func `an option and its alias both work, typed or as a variable`(flag: String, option: String) throws {
        func parse(_ typed: [String], _ environment: [String: String] = [:]) throws -> any ParsableCommand {
            try RootCommand.parseAsRoot(added(typed, environment))
        }
        let serve = "JOBBOARD_SERVE_" + flag.uppercased()
        let bench = "JOBBOARD_BENCH_" + option.uppercased().replacing("-", with: "_")
        #expect(try (parse(["serve"]) as? ServeCommand)?.bootstrap == false)
        #expect(try (parse(["serve", "--\(flag)"]) as? ServeCommand)?.bootstrap == true)
        #expect(try (parse(["serve"], [serve: "1"]) as? ServeCommand)?.bootstrap == true)
        #expect(try (parse(["bench"], [bench: "5"]) as? BenchCommand)?.localNodes == 5)
        #expect(try (parse(["bench", "--\(option)", "3"], [bench: "5"]) as? BenchCommand)?.localNodes == 3)
    }

    @Test func `the variable of an option wins over the variable of its alias`() throws {
        let environment = ["JOBBOARD_BENCH_LOCAL_NODES": "3", "JOBBOARD_BENCH_NODES_OWN": "5"]
        #expect(try added(["bench"], environment) == ["bench", "--local-nodes=3"])
        #expect(try added(["serve"], ["JOBBOARD_SERVE_BOOTSTRAP": "0", "JOBBOARD_SERVE_BEGIN": "1"]) == ["serve"])
    }

    @Test func `what belongs to the command that a worker runs is no option`() throws {
        let typed = ["work", "--who", "w", "--", "jobboard", "list", "--board", "a"]
        #expect(try added(typed, ["JOBBOARD_BOARD": "b"]) == ["work", "--board=b"] + typed.dropFirst())
    }

    @Test func `options that exclude each other are not added`() throws {
        let environment = ["JOBBOARD_NODES": "a:1", "JOBBOARD_CONFIG": "f"]
        #expect(try added(["count"], environment) == ["count", "--nodes=a:1"])
        #expect(try added(["count", "--config", "g"], environment) == ["count", "--config", "g"])
        #expect(try added(["status", "--metrics"], ["JOBBOARD_OUTPUT": "json"]) == ["status", "--metrics"])
    }

    @Test func `a variable for an option that can be repeated has a list`() throws {
        let line = try added(["gateway"], ["JOBBOARD_GATEWAY_ALLOW_HOST": "a,b"])
        #expect(line == ["gateway", "--allow-host=a", "--allow-host=b"])
    }

    @Test func `other commands and options of the same name are left alone`() throws {
        #expect(try added(["demo"], ["JOBBOARD_NODES": "a:1"]) == ["demo"])
        #expect(try added(["--help"], ["JOBBOARD_NODES": "a:1"]) == ["--help"])
        #expect(try added(["board"], ["JOBBOARD_NODES": "a:1"]) == ["board"])
    }

    @Test func `an error about such an option names the variable`() throws {
        let options = try EnvironmentOptions(
            addedTo: ["count"], of: RootCommand.self, from: ["JOBBOARD_TIMEOUT": "soon", "JOBBOARD_BOARD": "b"])
        let error = try #require(throws: (any Error).self) { _ = try RootCommand.parseAsRoot(options.arguments) }
        let message = options.explained(error).message
        #expect(message.contains("--timeout comes from JOBBOARD_TIMEOUT") && !message.contains("JOBBOARD_BOARD"))
    }
}

@Suite struct CommandWordsTests {
    private func failure(_ typed: String...) -> String? {
        do throws(CommandFailure) {
            try CommandWords(typed, of: RootCommand.self).check(program: "jobboard")
            return nil
        } catch {
            return error.message
        }
    }

    @Test func `a mistyped command is told from the one that was meant`() {
        #expect(failure("lst") == "Unknown command 'lst'. Did you mean 'list'? (see 'jobboard --help')")
        #expect(
            failure("board", "lits")
                == "Unknown command 'board lits'. Did you mean 'board list'? (see 'jobboard board --help')")
        #expect(failure("stat")?.contains("'status'") == true)
        #expect(failure("frobnicate") == "Unknown command 'frobnicate' (see 'jobboard --help')")
    }

    @Test func `what is no command is left to the parser`() {
        #expect(failure() == nil && failure("--help") == nil && failure("help", "lst") == nil && failure("board") == nil)
        #expect(failure("list", "lst") == nil && failure("work", "--", "lst") == nil)
    }
}

@Suite struct ConfirmationOptionsTests {
    @Test func `a dry run does nothing, and who says yes is not asked`() throws {
        #expect(try !ConfirmationOptions.parse(["--dry-run"]).allows("delete job 7"))
        #expect(try ConfirmationOptions.parse(["--yes"]).allows("delete job 7"))
        #expect(throws: (any Error).self) { try ConfirmationOptions.parse(["--dry-run", "--yes"]) }
    }
}
