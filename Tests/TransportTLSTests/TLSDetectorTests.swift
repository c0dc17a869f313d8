import CertificateIssuing
import Glibc
import NIOCore
import NIOEmbedded
import Testing
import Transport
import TransportTLS
import WireFormat

@Suite struct TLSDetectorTests {
    private let authority = try! CertificateAuthority(lasting: .seconds(1000))
    private let loop = EmbeddedEventLoop()

    private func identity(_ node: UInt64) throws -> TLSIdentity {
        let name = NodeName(cluster: "a b/é", id: node)
        let issued = try authority.issue(to: name, hosts: ["127.0.0.1"], lasting: .seconds(1000))
        return try TLSIdentity(
            certificate: PEMFile("c", Array(issued.certificate.utf8)), key: PEMFile("k", Array(issued.key.utf8)),
            node: (name, PEMFile("ca", Array(try authority.own.certificate.utf8))), now: time(nil))
    }

    private func server(_ identity: TLSIdentity, _ pacer: HandshakePacer? = nil) throws -> EmbeddedChannel {
        let detector = TLSDetector(for: .clientPort, identity: { identity }, pacer: pacer ?? HandshakePacer(loop: loop))
        let channel = EmbeddedChannel(handler: detector, loop: loop)
        channel.connect(to: try SocketAddress(ipAddress: "127.0.0.1", port: 1), promise: nil)
        return channel
    }

    private func output(_ channel: EmbeddedChannel) throws -> [UInt8] {
        var bytes: [UInt8] = []
        while let buffer = try channel.readOutbound(as: ByteBuffer.self) { bytes += buffer.readableBytesView }
        return bytes
    }

    private func close(_ channels: [EmbeddedChannel], _ client: MemoryTLS? = nil) {
        client?.close()
        for channel in channels { channel.close(promise: nil) }
        loop.advanceTime(by: .seconds(1))
    }

    @Test func `a cluster's name is percent-encoded`() {
        #expect(NodeName(cluster: "a b/é", id: 2).uri == "jobboard://cluster/a%20b%2F%C3%A9/node/2")
    }

    @Test func `a frame of 790 bytes is plain text, even if it arrives byte by byte`() throws {
        let channel = try server(try identity(1))
        for byte in [0x16, 0x03, 0] as [UInt8] { try channel.writeInbound(ByteBuffer(bytes: [byte])) }
        #expect(try channel.readInbound(as: ByteBuffer.self) == ByteBuffer(bytes: [0x16, 0x03, 0]))
        close([channel])
    }

    @Test(arguments: [1, 2] as [UInt64]) func `data is sent only to the node that was dialled`(dialled: UInt64) throws {
        let channel = try server(try identity(1))
        let own = try identity(3)
        let client = try MemoryTLS(TLSDialer(node: { own }, use: .dialAsNode, to: dialled))
        client.send([7])
        for _ in 0..<2 {
            _ = try? channel.writeInbound(ByteBuffer(bytes: client.takeOutput()))
            _ = client.receive(try output(channel))
        }
        #expect(try channel.readInbound(as: ByteBuffer.self) == (dialled == 1 ? ByteBuffer(bytes: [7]) : nil))
        close([channel], client)
    }

    @Test func `handshakes are spread over rounds, and accepting pauses meanwhile`() throws {
        let own = try identity(1)
        let steps = SecurityLimits.handshakeSteps
        var pauses: [Bool] = []
        let pacer = HandshakePacer(loop: loop) { pauses.append($0) }
        let client = try MemoryTLS(TLSDialer(node: { own }, use: .dialAsClient, to: nil))
        let hello = client.takeOutput()
        let channels = try (0..<3 * steps).map { _ in try server(own, pacer) }
        for channel in channels { try channel.writeInbound(ByteBuffer(bytes: hello)) }
        for _ in 0..<3 {
            #expect(try channels.count { try !output($0).isEmpty } == steps)
            loop.advanceTime(by: .milliseconds(1))
        }
        #expect(pauses == [true, false])
        close(channels, client)
    }

    @Test func `wrong tokens are delayed by address, until the window ends`() {
        var logins = FailedLogins<Int>()
        let delays = (0...SecurityLimits.failedLogins).compactMap { _ in logins.add(from: 1, at: loop.now) }
        #expect(delays.count == 1 && logins.add(from: 2, at: loop.now) == nil)
        #expect(logins.add(from: 1, at: loop.now + .seconds(Int64(SecurityLimits.failedLoginSeconds))) == nil)
    }
}
