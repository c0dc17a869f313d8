/// A node says in its hello that its version knows exchanges and workflows. Its cluster's format may still refuse them.
extension ClientHello {
    /// The type of the extension, which has no value.
    private static let exchangesType: UInt64 = 5
    /// Likewise, for a version that can decode the requests of format 5.
    private static let hintsType: UInt64 = 6
    /// Likewise, for a version that can decode the requests with attempts and holds.
    private static let attemptsType: UInt64 = 7

    package var knowingExchanges: ClientHello {
        var hello = self
        hello.extensions.append(GreetingExtension(type: Self.exchangesType, value: []))
        return hello
    }

    /// To follow `knowingExchanges`.
    package var knowingHints: ClientHello {
        var hello = self
        hello.extensions.append(GreetingExtension(type: Self.hintsType, value: []))
        return hello
    }

    /// To follow `knowingHints`.
    package var knowingAttempts: ClientHello {
        var hello = self
        hello.extensions.append(GreetingExtension(type: Self.attemptsType, value: []))
        return hello
    }

    package var knowsAttempts: Bool { extensions.contains { $0.type == Self.attemptsType } }
    package var knowsHints: Bool { extensions.contains { $0.type == Self.hintsType } }
    package var knowsExchanges: Bool { extensions.contains { $0.type == Self.exchangesType } }
}
