import ArgumentParser
import BoardRules
import CommandSupport
import Testing

@testable import JobboardCLI

@Suite struct JobSelectionTests {
    private static let id = "0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42"
    private static let verbs = [["restore"], ["purge"], ["trash", "--who", "w"], ["set", "--now"]]

    /// The message of the usage error; empty if the command line is right.
    private func refusal(_ typed: [String]) -> String {
        do {
            _ = try RootCommand.parseAsRoot(typed)
            return ""
        } catch {
            let failure = CommandFailure(error)
            #expect(failure.status == .usage && !failure.message.contains("\n"))
            return failure.message
        }
    }

    @Test func `--where asks for the same operation as the bulk command`() throws {
        let line = ["name=a failures>=3", "--board", "mail", "--limit", "5", "--rate", "50/s", "--reason", "r", "--who", "w"]
        let bulk = try BulkRestoreCommand.parse(line).bulk.request(.restore)
        #expect(try RestoreCommand.parse(["--where"] + line).jobs.request(.restore) == bulk)
        #expect(try RestoreCommand.parse([Self.id]).jobs.request(.restore) == nil)
    }

    @Test func `each verb takes either an id or a filter`() {
        for verb in Self.verbs {
            #expect(refusal(verb + [Self.id, "--dry-run"]) == "")
            #expect(refusal(verb + ["--where", "name=a", "--rate", "50/s", "--limit", "1", "--yes"]) == "")
            #expect(refusal(verb).contains("specify a job id, or --where"))
            #expect(refusal(verb + [Self.id, "--where", "name=a"]).contains("can't be used together"))
            #expect(refusal(verb + ["--where", " "]).contains("requires a filter"))
            #expect(refusal(verb + [Self.id, "--rate", "5"]).contains("require --where"))
        }
    }

    @Test func `options that would have no effect are refused`() {
        #expect(refusal(["restore", Self.id, "--reason", "r"]).contains("requires --where"))
        #expect(refusal(["trash", Self.id]) == "")
        #expect(refusal(["trash", "--where", "name=a", "--fence", "1"]).contains("can't be used together"))
        #expect(refusal(["trash", "--where", "name=a"]) == "")
    }

    @Test func `a filter never comes from a variable`() throws {
        let options = try EnvironmentOptions(addedTo: ["purge"], of: RootCommand.self, from: ["JOBBOARD_PURGE_WHERE": "name=a"])
        #expect(options.arguments == ["purge"])
    }

    @Test func `the variable for a rate counts only for many jobs`() throws {
        let environment = ["JOBBOARD_RESTORE_RATE": "5", "JOBBOARD_BULK_RESTORE_RATE": "6"]
        func added(_ typed: String...) throws -> [String] {
            try EnvironmentOptions(addedTo: typed, of: RootCommand.self, from: environment).arguments
        }
        #expect(try added("restore", Self.id) == ["restore", Self.id])
        #expect(try added("restore", "--where", "name=a") == ["restore", "--rate=5", "--where", "name=a"])
        #expect(try added("bulk", "restore", "--all") == ["bulk", "restore", "--rate=6", "--all"])
    }
}
