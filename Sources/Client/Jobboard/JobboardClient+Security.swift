public import BoardRules
package import Transport
package import WireFormat

extension JobboardClient.Configuration {
    /// Encrypts connections and verifies the nodes. Its initializers are in the product `JobboardTLS`:
    ///
    /// ```swift
    /// configuration.tls = try .init(caFile: "ca.pem")
    /// configuration.token = try JobboardToken(file: "shop.token")
    /// ```
    public struct TLS: Sendable {
        package let dialer: TLSDialer

        package init(_ dialer: TLSDialer) { self.dialer = dialer }
    }
}

extension JobboardToken {
    /// Reads a token from a file that contains nothing else. Clients read the file again for each new connection, so a token can
    /// be replaced while they run.
    /// - Throws: `invalid_argument` if the file can't be read or has no token.
    public init(file path: String) throws(JobboardError) {
        // The error would otherwise repeat the token as the name of a missing file.
        guard !path.hasPrefix(Self.prefix) || path.utf8.count < 64 else {
            throw JobboardError(.invalidArgument, "expected the path of a file with the token, not the token itself")
        }
        let text: [UInt8]
        do { text = try FileBytes.text(path, limit: 4096) } catch { throw JobboardError(.invalidArgument, error.message) }
        do {
            try self.init(String(decoding: text, as: UTF8.self))
        } catch {
            throw JobboardError(.invalidArgument, "\(path): \(error.message)")
        }
        if FileBytes.isRegular(path) { file = path }
    }

    var current: JobboardToken { file.flatMap { try? JobboardToken(file: $0) } ?? self }
}

extension JobboardClient {
    /// What the connected node allows this client, or the caller for which it acts.
    package func grant(timeout: Duration? = nil) async throws(JobboardError) -> Grant {
        guard case .caller(let grant) = try await read(.caller, .stale, timeout) else { throw .unexpectedResponse }
        return grant
    }
}
