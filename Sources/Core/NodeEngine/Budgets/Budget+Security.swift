import WireFormat

/// What TLS and wrong tokens may cost. The values are in `SecurityLimits`, since gateways use them too.
extension Budget {
    static let security = [tlsHandshakeSteps, undecryptedBytes, failedLogins, httpFailedLogins]

    package static let tlsHandshakeSteps = Budget(
        "tls_handshake_steps", per: .turn, SecurityLimits.handshakeSteps, .count,
        meaning: "Steps of TLS handshakes on one port before the sockets are polled again. A handshake has two.",
        whenExceeded: "The step waits. While many wait, the client port accepts no connections.")
    static let undecryptedBytes = Budget(
        "tls_undecrypted_bytes", per: .connection, SecurityLimits.undecryptedBytes, .bytes,
        meaning: "Received TLS bytes that have not produced any data yet. They count as `received_bytes` too.",
        whenExceeded: "The connection is closed.")
    package static let failedLogins = Budget(
        "failed_logins", per: .address, SecurityLimits.failedLogins, .count,
        meaning: "Unknown or expired tokens in \(SecurityLimits.failedLoginSeconds) s on the client port.",
        whenExceeded: "Further refusals are delayed by \(SecurityLimits.failedLoginDelayMilliseconds) ms. Valid tokens are not.")
    static let httpFailedLogins = Budget(
        "http_failed_logins", per: .address, failedLogins.limit, .count, meaning: "The same on the HTTP port.",
        whenExceeded: failedLogins.whenExceeded)
}
