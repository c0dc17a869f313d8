import Foundation
import TestSupport
import Testing

/// Real processes under attack from unknown clients and peers, beside a well-behaved client.
@Suite(.alone) struct StrangersTests {
    /// STRANGERS_SECONDS sets the duration, and STRANGERS_SEED the seed.
    private static let environment = ProcessInfo.processInfo.environment

    /// Times are meaningless in a debug build on a machine that runs other tests as well. So the attack is slow, and the
    /// well-behaved client has a minute for each call, elections included: the test is only about survival.
    @Test(.timeLimit(.minutes(10))) func `strangers end no node and fail no call of an honest client`() throws {
        let seconds = Self.environment["STRANGERS_SECONDS"] ?? "20"
        let seed = Self.environment["STRANGERS_SEED"] ?? "15"
        let result = try TestCluster.run(lab: [
            "strangers", "--duration", "\(seconds)s", "--quiet", "3s", "--seed", seed, "--rate", "20", "--timeout", "60s",
        ])
        #expect(result.status == 0, "\(result.output)\n\(result.errors)")
        #expect(result.output.contains("verdict   GOOD"))
        // Each attack's row starts with its name, its connections, those that the node closed, and what it sent.
        let rows = result.output.split(separator: "\n").map { $0.split(separator: " ") }
        for attack in [
            "connections", "garbage", "datagrams", "parked", "sessions", "lists", "big", "retained", "producers", "http",
        ] {
            let row = try #require(rows.first { $0.count > 3 && $0[0] == attack }, "\(result.output)")
            #expect(row[attack == "connections" ? 1 : 3] != "0", "the run is too short for this attack: \(row)")
        }
    }

    /// Shows that the check of memory can fail: no node can run with 16 MiB.
    @Test(.timeLimit(.minutes(5))) func `a node that takes more memory than it may is found`() throws {
        let result = try TestCluster.run(lab: [
            "strangers", "--only", "datagrams", "--memory", "16", "--duration", "5s", "--quiet", "1s", "--seed", "1",
        ])
        #expect(result.status == 1, "\(result.output)\n\(result.errors)")
        #expect(result.output.contains("of memory, more than 16.0 MiB; killed"), "\(result.output)")
    }
}
