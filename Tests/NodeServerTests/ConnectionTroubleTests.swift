import Glibc
import NIOCore
import Testing
import Transport

@Suite struct ConnectionTroubleTests {
    private func text(_ code: Int32) -> String { ConnectionTrouble.text(IOError(errnoCode: code, reason: "connect")) }

    @Test func `the text tells a node that can't be reached from one that has closed`() {
        #expect(text(ECONNREFUSED) == "connection refused" && text(ETIMEDOUT) == "connection timed out")
        #expect(text(EHOSTUNREACH) == "no route to host")
        for code in [ECONNRESET, EPIPE] { #expect(text(code) == "connection reset") }
        #expect(ConnectionTrouble.text(ChannelError.eof) == "connection closed")
        #expect(ConnectionTrouble.text(ChannelError.connectTimeout(.seconds(2))) == "no connection within 2000 ms")
        #expect(text(EINVAL) == "invalid argument")
    }
}
