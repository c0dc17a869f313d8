/// A one-way hash of a session's token. Nodes store it instead of the token.
package struct SessionKey: Hashable, Sendable {
    package var high: UInt64
    package var low: UInt64

    package init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    /// For tests and simulations only: the token can be derived from the result.
    package init(mixing token: SessionToken) {
        var mixer = Mixer()
        mixer.combine(token.high)
        mixer.combine(token.low)
        high = mixer.value
        mixer.combine(1 as UInt64)
        low = mixer.value
    }
}

extension Command {
    /// Says who opens a session that owns claims, whatever the client has put there. Other commands stay as they are.
    package mutating func setPrincipal(_ principal: UInt64) {
        guard case .openOwningSession(let key, let who, let ttl, _) = self else { return }
        self = .openOwningSession(key, who: who, ttlMilliseconds: ttl, principal: principal)
    }
}

/// Proves that a session belongs to a client: 128 random bits, which the client generates and presents once on each connection.
/// Nodes neither store nor log it.
package struct SessionToken: Hashable, Sendable, CustomStringConvertible {
    package var high: UInt64
    package var low: UInt64

    package init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    /// Does not reveal the token.
    package var description: String { "a session token" }
}
