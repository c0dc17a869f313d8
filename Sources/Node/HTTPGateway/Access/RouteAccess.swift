/// Who may use a route.
enum RouteAccess: Sendable {
    /// Anyone, even without TLS, so that probes need no certificate.
    case health
    /// Anyone.
    case open
    /// Anyone whom the cluster knows.
    case known
    /// The gateway answers with its own credentials. The caller needs `read` on the board in the path, or on all boards.
    case read
    /// The gateway makes each request in the caller's name, and the node decides.
    case node

    var needsCaller: Bool { self != .health && self != .open }
}
