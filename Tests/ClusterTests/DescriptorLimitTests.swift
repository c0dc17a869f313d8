import CommandSupport
import Foundation
import ProcessHarness
import TestSupport
import Testing

@Suite(.alone) struct DescriptorLimitTests {
    @Test(.timeLimit(.minutes(10))) func `a node raises its soft limit of descriptors to the hard one`() async throws {
        let description = try ClusterDescription(name: "test", nodesOnLoopback: 1)
        let cluster = try TemporaryCluster(description, in: try TemporaryFolder(for: "test"))
        defer { _ = cluster.folder.close(keep: false) }
        var options = TemporaryCluster.NodeOptions()
        options.wrapper = ["/bin/bash", "-c", #"ulimit -Sn 300 && ulimit -Hn 900 && exec "$0" "$@""#]
        let process = try cluster.start(1, options)
        defer {
            process.kill()
            _ = process.waitUntilEnded()
        }
        try await eventually("both limits are 900") {
            try TestCluster.run(shell: #"grep -Eq '^Max open files +900 +900 ' "/proc/$0/limits""#, ["\(process.pid)"]).status
                == 0
        }
    }
}
