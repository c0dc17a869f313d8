import BoardRules
import NIOCore
import NIOSSL
import Transport
import WireFormat

/// A certificate with its key, and for a node the authorities that it trusts.
package final class TLSIdentity: Sendable {
    package enum Use: Sendable {
        /// Requires a certificate.
        case peerPort
        /// Verifies a certificate if there is one: a node's gateway shows the node's.
        case clientPort
        /// Asks for no certificate, since browsers would prompt their users.
        case httpPort
        case dialAsNode
        /// For a relay, whose client must not appear as a node.
        case dialAsClient
    }

    /// In seconds since 1970.
    package let certificateEnd: UInt64
    /// Of the authority that expires first; 0 for a gateway.
    package let authorityEnd: UInt64
    /// Why some clients will refuse the certificate, although nodes accept it.
    package let doubts: [String]
    let node: NodeName?
    private let authorities: Set<NIOSSLCertificate>
    private let files: (own: CertificateChain.File, authorities: CertificateChain.File?)
    private let contexts: [Use: NIOSSLContext]

    /// Throws unless other nodes with the same authorities would accept the certificate now.
    /// - Parameters:
    ///   - node: nil for a gateway on its own, which only serves HTTP.
    ///   - now: in seconds since 1970.
    package init(certificate: PEMFile, key: PEMFile, node: (name: NodeName, authorities: PEMFile)?, now: Int) throws {
        let chain = try certificate.certificates()
        let privateKey = try key.key()
        let trusted = try node?.authorities.certificates() ?? []
        try Self.checkDates(of: chain[0], in: certificate.path, now: now)
        if let name = node?.name, !name.ids(in: chain[0]).contains(name.id) {
            throw TLSFailure("\(certificate.path): not the certificate of node \(name.id); it must have the URI name \(name.uri)")
        }
        var contexts: [Use: NIOSSLContext] = [:]
        for use in node == nil ? [Use.httpPort] : [.peerPort, .clientPort, .httpPort, .dialAsNode, .dialAsClient] {
            var configuration = TLSConfiguration.trusting(trusted, Self.verification(for: use))
            if use != .dialAsClient {
                configuration.certificateChain = chain.map { .certificate($0) }
                configuration.privateKey = .privateKey(privateKey)
            }
            if use == .httpPort { configuration.applicationProtocols = ["http/1.1"] }
            guard let context = try? NIOSSLContext(configuration: configuration) else {
                throw TLSFailure("\(key.path): not the key of \(certificate.path)")
            }
            contexts[use] = context
        }
        self.contexts = contexts
        self.node = node?.name
        authorities = Set(trusted)
        certificateEnd = UInt64(clamping: chain.map(\.notValidAfter).min() ?? 0)
        authorityEnd = UInt64(clamping: trusted.map(\.notValidAfter).min() ?? 0)
        files = ((certificate.path, chain), node.map { ($0.authorities.path, trusted) })
        let way = CertificateChain(files.own, authorities: files.authorities, now: now)
        doubts = way.doubts
        if node != nil, !acceptsItself { throw TLSFailure(way.causeOfRefusal(now: now)) }
    }

    /// False if a handshake would fail for a date. An expired authority counts only if the certificate depends on it.
    /// - Parameter now: in seconds since 1970.
    package func isValid(at now: Int) -> Bool {
        if files.own.certificates.allSatisfy({ $0.isValid(at: now) }), authorities.allSatisfy({ $0.isValid(at: now) }) {
            return true
        }
        return CertificateChain(files.own, authorities: files.authorities, now: now).isValid(at: now)
    }

    /// False if an authority that `earlier` trusted has been removed. Connections that were verified with it must then end.
    package func trustsAll(of earlier: TLSIdentity) -> Bool {
        self === earlier || authorities.isSuperset(of: earlier.authorities)
    }

    func context(for use: Use) throws -> NIOSSLContext {
        guard let context = contexts[use] else { throw TLSFailure("this certificate is only for HTTP") }
        return context
    }

    /// Nodes are known by their `NodeName`, not by their host, so that they can move.
    private static func verification(for use: Use) -> CertificateVerification {
        switch use {
        case .peerPort, .dialAsNode, .dialAsClient: .noHostnameVerification
        case .clientPort: .optionalVerification
        case .httpPort: .none
        }
    }

    private static func checkDates(of certificate: NIOSSLCertificate, in path: String, now: Int) throws {
        func text(_ seconds: Int) -> String { RFC3339.text(JobTimestamp(milliseconds: Int64(seconds) * 1000)) }
        if now > certificate.notValidAfter {
            throw TLSFailure("\(path): expired at \(text(certificate.notValidAfter)); renew it with 'jobboard certs'")
        }
        if now < certificate.notValidBefore { throw TLSFailure("\(path): not valid before \(text(certificate.notValidBefore))") }
    }

    /// A handshake in memory gets exactly the verdict that a peer would reach.
    private var acceptsItself: Bool {
        guard let client = try? MemoryTLS(TLSDialer(node: { self }, use: .dialAsNode, to: nil)) else { return false }
        defer { client.close() }
        let accepting = TLSDialer { channel, _ in
            try channel.pipeline.syncOperations.addHandler(NIOSSLServerHandler(context: try self.context(for: .peerPort)))
        }
        guard let server = try? MemoryTLS(accepting) else { return false }
        defer { server.close() }
        client.send([1])
        for _ in 0..<3 {
            if server.receive(client.takeOutput()) == [1] { return true }
            _ = client.receive(server.takeOutput())
        }
        return false
    }
}

extension TLSConfiguration {
    /// TLS 1.3 with only these authorities, never the system's.
    static func trusting(_ authorities: [NIOSSLCertificate], _ verification: CertificateVerification) -> TLSConfiguration {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv13
        configuration.trustRoots = .certificates(authorities)
        configuration.certificateVerification = verification
        // BoringSSL's default list, and the two that it leaves out. TLS 1.3 has PKCS #1 only in certificates.
        configuration.verifySignatureAlgorithms = [
            .ecdsaSecp256R1Sha256, .rsaPssRsaeSha256, .rsaPkcs1Sha256, .ecdsaSecp384R1Sha384, .rsaPssRsaeSha384, .rsaPkcs1Sha384,
            .rsaPssRsaeSha512, .rsaPkcs1Sha512, .rsaPkcs1Sha1, .ecdsaSecp521R1Sha512, .ed25519,
        ]
        // A fail-over must not wait for a dead node to confirm the end of a connection.
        configuration.shutdownTimeout = .zero
        return configuration
    }
}
