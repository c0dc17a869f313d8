import Foundation
import ProcessHarness
import TestSupport
import Testing

/// Command lines written for 8e58e42, against a real node.
@Suite(.alone, .serialized) struct LegacyCommandTests {
    private static let id = "00000000-0000-4000-8000-000000000001"

    private func run(_ line: String, on cluster: TestCluster) throws -> (status: Int32, output: String, errors: String) {
        let words = line.split(separator: " ").map(String.init)
        return try TestCluster.run([words[0], "--nodes", cluster.addresses[0], "--timeout", "60s"] + words.dropFirst())
    }

    private func output(_ line: String, on cluster: TestCluster) throws -> String {
        let result = try run(line, on: cluster)
        try #require(result.status == 0, "\(line): \(result.errors)")
        return result.output
    }

    @Test func `a job is found without its board, and printed with details and result`() async throws {
        let cluster = try await TestCluster(nodes: 1)
        let id = Self.id
        _ = try output("post a --board mail --uuid \(id) --details [7]", on: cluster)
        #expect(try output("show \(id)", on: cluster).contains(#""board":"mail""#))
        _ = try output("claim \(id) --who w", on: cluster)
        #expect(try output("owner \(id) --stale", on: cluster) == "w\n")
        #expect(try output("extend \(id) --who w", on: cluster).contains(#""details":[7]"#))
        #expect(try output("abandon \(id) --who w", on: cluster).contains(#""details":[7]"#))
        let claimed = try output("claim \(id) --who w", on: cluster)
        let fence = try #require(claimed.firstMatch(of: /"fence":(\d+)/)).1
        for result in ["[1]", "[2]"] {
            let consumed = try output("consume \(id) --who w --fence \(fence) --result \(result)", on: cluster)
            #expect(consumed.contains(#""result":[1]"#))
        }
        let dump = try TestCluster.run(["log", "dump", "--all", cluster.dataFolder(1).path])
        #expect(dump.output.contains(#""who":"w""#))

        // A board that was asked for is the only one searched, and an ambiguous id is not found.
        #expect(try run("show \(id) --board default", on: cluster).status == 3)
        let show = "JOBBOARD_BOARD=default \"$0\" show \(id) --nodes \(cluster.addresses[0])"
        #expect(try TestCluster.run(shell: show, [TestCluster.command.path]).status == 3)
        _ = try output("post b --board other --uuid \(id)", on: cluster)
        #expect(try run("show \(id)", on: cluster).status == 3)
    }

    @Test func `the digest in a status follows every write, and a short lease works`() async throws {
        let cluster = try await TestCluster(nodes: 1)
        var digests: Set<Substring> = []
        for _ in 0..<2 {
            _ = try output("post a", on: cluster)
            digests.insert(try #require(try output("status", on: cluster).firstMatch(of: /"state_digest":"(\w{16})"/)).1)
        }
        #expect(digests.count == 2)
        #expect(try output("status --metrics", on: cluster).contains("\njobboard_log_room{"))

        // On an empty board, since a slow machine could lose so short a claim.
        let work = try run("work --who w --board empty --lease 500ms --until-idle 200ms -- true", on: cluster)
        #expect(work.status == 0 && work.errors.contains("using 1s"), "\(work.errors)")
        _ = try output("work --who w --lease 1h --until-idle 200ms -- true", on: cluster)
        #expect(try output("count --state complete", on: cluster) == "2\n")
    }

    @Test(arguments: ["simulate", "search", "chaos", "check-history"])
    func `a command of the lab is forwarded`(name: String) throws {
        let forwarded = try TestCluster.run([name, "--help"])
        let direct = try TestCluster.run(lab: [name, "--help"])
        #expect(forwarded.status == 0 && forwarded.output == direct.output)
    }

    @Test func `the lab is found in PATH, or its absence is reported`() throws {
        let folder = try TemporaryFolder(for: "test")
        defer { _ = folder.close(keep: false) }
        let copy = "\(folder.path)/jobboard"
        try FileManager.default.copyItem(atPath: TestCluster.command.path, toPath: copy)
        let line = #"PATH="$1" "$0" simulate --help"#
        let found = try TestCluster.run(shell: line, [copy, TestCluster.lab.deletingLastPathComponent().path])
        #expect(found.status == 0 && found.output.contains("jobboard-lab simulate"), "\(found.errors)")
        let missing = try TestCluster.run(shell: line, [copy, folder.path])
        #expect(missing.status == 1 && missing.errors.contains("install it next to jobboard or in PATH"))
    }
}
