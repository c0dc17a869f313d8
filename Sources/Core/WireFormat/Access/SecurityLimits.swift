/// Limits that nodes and gateways share. The table of budgets describes them.
package enum SecurityLimits {
    package static let handshakeSteps = 16
    package static let undecryptedBytes = 64 << 10
    package static let failedLogins = 20
    package static let failedLoginSeconds = 10
    package static let failedLoginDelayMilliseconds = 500
}
