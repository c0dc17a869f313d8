import CProcess
import Consensus
import Glibc
import Testing

/// Two sockets that are connected to each other, which a signal handler examines.
private nonisolated(unsafe) var sockets: [Int32] = [-1, -1]

@Suite struct CrashTests {
    /// The next handler of the signal may take seconds to write a backtrace or a core dump.
    @Test func `a trap tells its reason, and ends connections before anything else is done about it`() async throws {
        let result = try await #require(processExitsWith: .exitCode(7), observing: [\.standardErrorContent]) {
            // This process has inherited the sockets of other tests. Shut down here, they would fail there.
            for file in 3..<getdtablesize() {
                var type = 0 as Int32
                var length = socklen_t(MemoryLayout<Int32>.size)
                if getsockopt(file, SOL_SOCKET, SO_TYPE, &type, &length) == 0 { close(file) }
            }
            _ = socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &sockets)
            for number in [SIGILL, SIGTRAP] {
                signal(number) { _ in
                    var byte: UInt8 = 0
                    _exit(recv(sockets[0], &byte, 1, Int32(MSG_DONTWAIT)) == 0 ? 7 : 8)
                }
            }
            jobboard_close_sockets_on_crash()
            invariant(sockets.isEmpty, "two sockets are \(sockets.count) too many")
        }
        let words = String(decoding: result.standardErrorContent, as: UTF8.self)
        #expect(words.contains("Fatal error: two sockets are 2 too many"), "\(words)")
        #expect(words.contains("jobboard: fatal: this process crashed"), "\(words)")
    }
}
