import Foundation
import Jobboard
import TestSupport
import Testing

/// The effect of signals on a running node.
@Suite(.alone) struct SignalTests {
    @Test(.timeLimit(.minutes(3))) func `SIGHUP reads the log level again, and SIGUSR1 and SIGUSR2 end nothing`() async throws {
        let cluster = try await TestCluster(nodes: 1)
        let client = try JobboardClient(nodes: cluster.addresses)
        _ = try await client.post(NewJob(name: "one"), timeout: .seconds(30))
        let process = try #require(cluster.process(of: 1))
        let file = cluster.folder.appending(path: "cluster.json")
        let text = try String(contentsOf: file, encoding: .utf8)
        func reload(_ level: String, _ line: String) async throws {
            let key = #""log_level": "\#(level)", "cluster""#
            try text.replacingOccurrences(of: #""cluster""#, with: key).write(to: file, atomically: true, encoding: .utf8)
            kill(process, SIGHUP)
            try await eventually("the node says: \(line)") { cluster.words(of: 1).contains(line) }
        }
        try await reload("debug", "reloaded the log level log.level=debug")
        try await reload("loud", "can't reload the cluster file")
        try await reload("warning", "reloaded the log level log.level=warning")
        for (number, signal) in [SIGUSR1, SIGUSR2].enumerated() {
            kill(process, signal)
            _ = try await client.post(NewJob(name: "after \(number)"), timeout: .seconds(30))
        }
        #expect(cluster.process(of: 1) == process)
        #expect(cluster.stop(1) == 0)
        await client.shutdown()
    }
}
