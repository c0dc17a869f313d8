/// The part of a node's status about TLS and access.
package struct SecurityStatus: Sendable, Equatable {
    package enum Refusal: String, CaseIterable, Sendable {
        /// A TLS handshake failed, or a peer's certificate was not its own.
        case tls
        /// TLS is required and was not used.
        case plain
        case unauthorized
        case forbidden
    }

    /// When the node's certificate expires, and the first of its authorities, in seconds since 1970.
    package var certificateEnd: UInt64 = 0
    package var authorityEnd: UInt64 = 0
    /// 48 bits, which a metric holds exactly; 0 without an access file.
    package var accessDigest: UInt64 = 0
    /// A certificate or the access file can't be reloaded, so an older one is in force.
    package var isStale = false
    /// Open connections without TLS.
    package var plainClients: UInt64 = 0
    package var plainPeers: UInt64 = 0
    /// Since the process started.
    package var refusals: [Refusal: UInt64] = Dictionary(uniqueKeysWithValues: Refusal.allCases.map { ($0, 0) })

    package init() {}

    package var accessDigestText: String? { accessDigest == 0 ? nil : String(JSONWriter.hex(accessDigest).suffix(12)) }
}
