/// A secret that identifies a client to a cluster, as `jobboard tokens add` prints it. Printing it shows only a placeholder.
public struct JobboardToken: Sendable, Hashable {
    /// Lets people and secret scanners recognise a token.
    package static let prefix = "jbt_"
    package static let longest = 256

    package let secret: String
    /// Where a replacement may appear.
    package var file: String?

    /// Creates a token from its text. White space around it is ignored.
    /// - Throws: `invalid_argument` unless the text is 1 to 256 printable ASCII characters.
    public init(_ text: String) throws(JobboardError) {
        secret = Spelling.trimmed(text)
        guard (1...Self.longest).contains(secret.utf8.count), secret.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }) else {
            throw JobboardError(
                .invalidArgument,
                secret.isEmpty ? "the token is empty" : "expected only a token, which starts with \(Self.prefix)")
        }
    }
}

extension JobboardToken: CustomStringConvertible, CustomReflectable {
    /// A placeholder.
    public var description: String { "<token>" }

    /// Hides the secret from `dump`.
    public var customMirror: Mirror { Mirror(self, children: []) }
}
