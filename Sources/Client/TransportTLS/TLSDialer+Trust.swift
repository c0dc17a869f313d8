import NIOCore
import NIOSSL
package import Transport

extension TLSDialer {
    /// For clients: verifies the server's host name, and shows no certificate.
    /// - Parameter read: called for each connection, so that a client learns of a new authority while it runs.
    package init(authoritiesIn path: String, read: @escaping @Sendable () throws -> [UInt8]) throws {
        let contexts = try WatchedFiles {
            [try read()]
        } make: { contents in
            let trusted = try PEMFile(path, contents[0]).certificates()
            let hasRoot = trusted.contains { CertificateFacts($0)?.isRoot ?? true }
            return (context: try NIOSSLContext(configuration: .trusting(trusted, .fullVerification)), hasRoot: hasRoot)
        }
        self.init { channel, host in
            contexts.refresh()
            // Without a name, the address of the socket is verified.
            let name = (try? SocketAddress(ipAddress: host, port: 0)) == nil ? host : nil
            let (context, hasRoot) = contexts.value
            let tls = try NIOSSLClientHandler(context: context, serverHostname: name)
            let layer = TLSLayer(tls, identity: nil, side: .dialling(host: host, node: nil))
            if !hasRoot { layer.distrust = CertificateChain.lacksRoot(path) }
            try channel.pipeline.syncOperations.addHandlers(tls, layer)
        }
    }

    /// For a node: the server must be the node `peer` of its cluster, or any of them.
    package init(node identity: @escaping @Sendable () -> TLSIdentity, use: TLSIdentity.Use, to peer: UInt64?) {
        self.init { channel, host in
            let identity = identity()
            let tls = try NIOSSLClientHandler(context: try identity.context(for: use), serverHostname: nil)
            let layer = TLSLayer(tls, identity: identity, side: .dialling(host: host, node: peer))
            try channel.pipeline.syncOperations.addHandlers(tls, layer)
        }
    }
}
