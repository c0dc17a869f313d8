/// A node says in its hello which formats of requests it can decode.
extension ClientHello {
    /// The types of the extensions, which have no values. They stand for formats 4 to 7, and 0.6.0's clients look for three.
    private static let formatTypes: ClosedRange<UInt64> = 5...8

    package var knowingAttempts: ClientHello {
        var hello = self
        hello.extensions += Self.formatTypes.map { GreetingExtension(type: $0, value: []) }
        return hello
    }

    package var knowsAttempts: Bool { extensions.contains { $0.type == 7 } }
    package var knowsFormatSeven: Bool { extensions.contains { $0.type == 8 } }
}
