import Foundation
import TestSupport
import Testing

/// Real processes in a real network, which fail repeatedly.
@Suite(.long, .alone, .serialized) struct ChaosTests {
    /// CHAOS_SECONDS sets the duration, and CHAOS_SEED the seed.
    private static let environment = ProcessInfo.processInfo.environment

    private struct Report: Decodable {
        let good: Bool
        let limits: String?
        let faults: [String: Int]
    }

    /// Runs chaos, and checks that nothing went wrong although nodes were killed and paused, and large jobs ended.
    private func chaos(_ arguments: [String]) throws -> Report {
        let result = try TestCluster.run(lab: ["chaos", "--json"] + arguments)
        try #require(result.status == 0, "\(result.output)\n\(result.errors)")
        let report = try JSONDecoder().decode(Report.self, from: Data(result.output.utf8))
        #expect(report.good)
        for count in ["kills", "stops", "large_jobs_ended", "bursts_of_large_jobs", "large_jobs_read_from_disk"] {
            #expect(report.faults[count, default: 0] > 0, "no \(count): \(result.errors)")
        }
        return report
    }

    /// A run ends with about 15 s without faults, so 40 s leave 25 s for them. The seed kills all nodes, pauses the leader,
    /// replaces the leader while a link is cut, and leaves a node behind until it needs a snapshot.
    @Test(.timeLimit(.minutes(130))) func `clients see one board whatever breaks`() throws {
        let seconds = Self.environment["CHAOS_SECONDS"] ?? "40"
        let seed = Self.environment["CHAOS_SEED"] ?? "4010072"
        let report = try chaos(["--seconds", seconds, "--seed", seed])
        // Without permission for namespaces, the run only sends signals. It reports that, and it is not a failure of the nodes.
        if let limits = report.limits {
            print("chaos: \(limits)")
        } else {
            #expect(report.faults["cuts", default: 0] > 0 && report.faults["changes_of_members", default: 0] > 0)
        }
    }

    /// 30 s is the shortest run that `chaos` accepts.
    @Test(.timeLimit(.minutes(5))) func `signals alone need no namespaces`() throws {
        let report = try chaos(["--loopback", "--seconds", "30", "--nodes", "3", "--seed", "30893"])
        #expect(report.limits?.contains("only signals") == true)
    }

    @Test(.timeLimit(.minutes(5))) func `nothing is left of a run that is interrupted`() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "jobboard-chaos-test-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        // The run is interrupted once a node was killed.
        let line = """
            export TMPDIR="$1"
            "$0" chaos --seconds 60 --seed 1 >"$1/output" 2>&1 &
            run=$!
            for i in $(seq 600); do grep -q SIG "$1/output" && break; sleep 0.1; done
            kill -INT $run
            wait $run
            echo "status $?"
            cat "$1/output" >&2
            rm "$1/output"
            ls -A "$1"
            for process in /proc/[0-9]*; do
                if tr '\\0' ' ' <$process/cmdline 2>/dev/null | grep -q "serve --config $1"; then echo "left: $process"; fi
            done
            """
        let result = try TestCluster.run(shell: line, [TestCluster.lab.path, folder.path])
        #expect(result.output == "status 1\n", "\(result.output)\n\(result.errors)")
        #expect(result.errors.contains("SIG") && result.errors.contains("interrupted"), "\(result.errors)")
    }
}
