/// The keys of a cluster file about TLS and access.
package struct SecuritySettings: Sendable, Equatable {
    /// The steps by which a running cluster gets to TLS.
    package enum PeerMode: String, Sendable {
        /// Takes both kinds of connection, and dials in plain text.
        case accept
        /// Takes both, and dials with TLS.
        case dial
        case require
    }

    package struct TLS: Sendable, Equatable {
        package var authorityFile: String
        /// In these two, `{node}` stands for the node's id.
        var certificateFile: String
        var keyFile: String
        package var peers: PeerMode
        package var acceptsPlainClients: Bool

        /// False while some nodes may not take TLS yet.
        package var dials: Bool { peers != .accept }
    }

    /// Allows nodes to listen on other addresses than loopback, although the cluster is not secure.
    package var isInsecure = false
    package var tls: TLS?
    package var accessFile: String?

    var requiresPeerTLS: Bool { tls?.peers == .require }
    package var mayLeaveLoopback: Bool { isInsecure || tls?.acceptsPlainClients == false && accessFile != nil }

    /// What keeps the cluster from being secure.
    var lack: String {
        guard let tls else { return "without TLS" }
        return tls.acceptsPlainClients ? "without requiring TLS" : "without an \"access_file\""
    }

    func check() throws(ConfigurationError) {
        guard !requiresPeerTLS else { return }
        if accessFile != nil { throw ConfigurationError("\"access_file\" needs \"tls\" with \"peers\": \"require\"") }
        if tls?.acceptsPlainClients == false {
            throw ConfigurationError("\"clients\" in \"tls\" must be accept until \"peers\" is require")
        }
    }
}
