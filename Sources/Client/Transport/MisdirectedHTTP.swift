package import NIOCore

/// Recognises HTTP where frames are expected, so that a client that uses the wrong port is told the right one.
package enum MisdirectedHTTP {
    /// As clients know a server's answer, and servers a request.
    private static let beginnings = ["HTTP", "GET ", "HEAD", "POST", "PUT ", "DELE", "PATC", "OPTI", "CONN", "PRI "]

    package static func begins(_ received: ByteBuffer) -> Bool {
        received.getString(at: received.readerIndex, length: 4).map(beginnings.contains) ?? false
    }

    /// What a client of the binary protocol says when HTTP answers it.
    package static let serverFound =
        "this is an HTTP port: use the node's client_port (7201 by default), not its http_port"

    /// The answer to an HTTP client on a port of the binary protocol.
    /// - Parameter port: whom the port is for.
    package static func answer(onPortOf port: String) -> ByteBuffer {
        let text = "This port is for \(port). jobboard serves HTTP on the node's http_port, 7301 by default.\n"
        return ByteBuffer(
            string:
                "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: \(text.utf8.count)\r\n"
                + "Connection: close\r\n\r\n\(text)")
    }
}
