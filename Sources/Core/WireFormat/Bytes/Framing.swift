import BoardRules

/// The frames on a TCP stream: a `u32` with the length of the body, then the body.
package enum Framing {
    /// The size of the length before each body, in bytes.
    package static let prefixLength = 4
    /// The maximum length of a frame's body on client connections, in bytes.
    package static let maximumClientFrame = BoardLimits.frameBytes
    /// The maximum length of a frame's body between nodes, in bytes.
    package static let maximumPeerFrame = 32 << 20
    /// The maximum size of the frames in one sealed record between nodes, in bytes. A receiver must buffer a whole record
    /// before it can check it.
    package static let maximumRecord = 64 << 10
    /// The maximum length of a hello's or proof's body, in bytes. These are the first frames of a connection. The limit is low,
    /// so that other protocols are recognised at once: their first four bytes are nearly always too large as a length.
    package static let maximumHelloFrame = 4096

    /// Checks a length prefix and returns the length of the body. Throws if the body is empty or longer than `maximum`. The
    /// rest of the stream can't be interpreted then, so the connection must be closed.
    package static func bodyLength(_ prefix: UInt32, maximum: Int) throws(WireError) -> Int {
        guard prefix > 0 else { throw WireError("an empty frame") }
        guard prefix <= maximum else { throw WireError("a frame of \(prefix) bytes; the maximum is \(maximum)") }
        return Int(prefix)
    }
}
