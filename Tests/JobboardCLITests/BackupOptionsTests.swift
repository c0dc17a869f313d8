import CommandSupport
import Testing

@testable import JobboardCLI

@Suite struct BackupOptionsTests {
    @Test(
        arguments: [("500", 500), ("1e6", 1e6), ("1.5MB", 1.5e6), (" 20 MiB/s", 20 * 0x1p20), ("2k", 2048), ("3 B", 3)]
            as [(String, Double)])
    func `a rate is read in its ordinary spellings`(text: String, bytes: Double) {
        #expect(ByteRate(argument: text)?.bytesPerSecond == bytes)
    }

    @Test(arguments: ["", "0", "0MB", "-1", "MB", "1.2.3M", "5 Mbit", "1,5MB", "inf"])
    func `other rates are refused`(text: String) {
        #expect(ByteRate(argument: text) == nil)
    }

    @Test func `a file name after backup means create, unless it looks like a subcommand`() {
        func completed(_ line: String) -> String {
            CommandWords.completed(line.split(separator: " ").map(String.init), of: RootCommand.self).joined(separator: " ")
        }
        for rest in ["-", "jobs.backup", "nightly", "jobs", "boards", "events", "last", "test", "./verify", "--rate 1M a"] {
            #expect(completed("backup \(rest)") == "backup create \(rest)")
        }
        for line in [
            "backup", "backup --help", "backup verify a", "backup verfy a", "backup restore a", "backup list", "board x",
        ] {
            #expect(completed(line) == line)
        }
    }
}
