package import NIOCore
import Primitives

/// Adds TLS to outgoing connections. `TransportTLS` creates it, so programs that need no TLS don't link it.
package struct TLSDialer: Sendable {
    /// Adds handlers at the end of the pipeline. Nothing that is written after them is sent before the server is verified.
    package let secure: @Sendable (_ channel: any Channel, _ host: String) throws -> Void

    package init(secure: @escaping @Sendable (any Channel, String) throws -> Void) { self.secure = secure }
}

/// Why a TLS handshake failed, or why a file can't be used for TLS.
package struct TLSFailure: UsageError {
    package let description: String

    package init(_ description: String) { self.description = description }
}
