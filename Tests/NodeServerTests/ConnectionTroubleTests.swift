import Glibc
import NIOCore
import Testing
import Transport

@Suite struct ConnectionTroubleTests {
    private func text(_ code: Int32) -> String { ConnectionTrouble.text(IOError(errnoCode: code, reason: "connect")) }

    @Test func `the text tells a node that can't be reached from one that has closed`() {
        for code in [ECONNREFUSED, ETIMEDOUT, EHOSTUNREACH] { #expect(ConnectionTrouble.unreachable.contains(text(code))) }
        for code in [ECONNRESET, EPIPE] { #expect(ConnectionTrouble.ended.contains(text(code))) }
        #expect(ConnectionTrouble.text(ChannelError.eof) == "connection closed")
        #expect(ConnectionTrouble.text(ChannelError.connectTimeout(.seconds(2))) == "no connection within 2000 ms")
        #expect(text(EINVAL) == "invalid argument")
    }
}
