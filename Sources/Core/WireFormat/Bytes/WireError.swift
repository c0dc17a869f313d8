/// An error of decoding bytes or text.
package struct WireError: Error, Sendable, Equatable, CustomStringConvertible {
    /// What was wrong, in one line.
    package var message: String
    /// The bytes are whole and belong to a newer version. A request of this kind is answered with `unsupported`.
    package private(set) var isNewer = false

    package init(_ message: String) {
        self.message = message
    }

    package static func newer(_ message: String) -> WireError {
        var error = WireError(message)
        error.isNewer = true
        return error
    }

    package var description: String { message }
}
