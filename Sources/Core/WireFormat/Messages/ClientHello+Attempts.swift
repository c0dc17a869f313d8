/// A node says in its hello that it can decode the requests of format 6.
extension ClientHello {
    /// The types of the extensions, which have no values. They stand for formats 4, 5 and 6, and 0.6.0's clients look for each.
    private static let formatTypes: ClosedRange<UInt64> = 5...7

    package var knowingAttempts: ClientHello {
        var hello = self
        hello.extensions += Self.formatTypes.map { GreetingExtension(type: $0, value: []) }
        return hello
    }

    package var knowsAttempts: Bool { extensions.contains { $0.type == Self.formatTypes.upperBound } }
}
