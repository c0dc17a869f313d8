import NIOCore
import Testing

@testable import Jobboard

@Suite struct SilentAddressesTests {
    @Test func `a name's addresses take turns while they are silent, and one that greets is first again`() throws {
        let all = try (1...3).map { try SocketAddress(ipAddress: "127.0.0.\($0)", port: 7201) }
        var silent = SilentAddresses()
        silent.note(try SocketAddress(ipAddress: "127.0.0.1", port: 7202), hasGreeted: false)
        for expected in all + all.prefix(2) {
            #expect(silent.ordering(all).first == expected && silent.ordering(all).count == 3)
            silent.note(expected, hasGreeted: false)
        }
        silent.note(all[1], hasGreeted: true)
        #expect(silent.ordering(all) == [all[1], all[2], all[0]])
    }
}
