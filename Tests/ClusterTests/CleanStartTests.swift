import Foundation
import TestSupport
import Testing

/// `Tests/CleanStart` gives the tests the same state, whatever started them.
@Suite(.alone, .timeLimit(.minutes(3))) struct CleanStartTests {
    @Test func `a program inherits nothing foreign`() throws {
        let script = "umask; date -d @0 +%H; echo \"[$JOBBOARD_BOARD$TRACEPARENT]\"; echo $(($(ulimit -Sn) >= 1024)); exit 3"
        let result = try TestCluster.run(shell: script, [])
        #expect(result.output == "0022\n00\n[]\n1\n")
        #expect(result.status == 3)
    }

    @Test func `that holds in any surroundings`() throws {
        let script = """
            umask 077; ulimit -Sn 256; export JOBBOARD_BOARD=x TRACEPARENT=x TZ=JST-9
            exec nohup env --ignore-signal=CHLD "$0" --testing-library swift-testing --filter 'inherits nothing foreign' <&-
            """
        let result = try TestCluster.run(shell: script, [CommandLine.arguments[0]])
        #expect(result.status == 0, "\(result.output)\(result.errors)")
    }
}
