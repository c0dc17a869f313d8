import NIOCore
import NIOHTTP1

/// Writes an answer as HTTP/1.1 has it (RFC 9112), into the one buffer that goes to the socket.
struct ResponseBuffer {
    private(set) var buffer: ByteBuffer

    /// `bodyBytes`: room to leave for the body.
    init(status: Int, isOld: Bool = false, bodyBytes: Int = 0) {
        buffer = ByteBufferAllocator().buffer(capacity: 512 + bodyBytes)
        buffer.writeStaticString(isOld ? "HTTP/1.0 " : "HTTP/1.1 ")
        switch status {
        case 200: buffer.writeStaticString("200 OK")
        case 201: buffer.writeStaticString("201 Created")
        default: buffer.writeString("\(status) \(HTTPResponseStatus(statusCode: status).reasonPhrase)")
        }
    }

    /// Adds text as it is. Each field starts by ending the line before it, so `text` starts with CR LF.
    mutating func add(_ text: StaticString) { buffer.writeStaticString(text) }

    /// For a value that has no control characters.
    mutating func add(_ label: StaticString, _ value: String) {
        buffer.writeStaticString(label)
        buffer.writeString(value)
    }

    mutating func add(_ label: StaticString, _ number: UInt64) {
        buffer.writeStaticString(label)
        write(number)
    }

    /// For a route's own fields, whose values may come from anywhere.
    mutating func add(name: String, value: String) {
        var value = value
        guard value.withUTF8({ $0.allSatisfy { $0 >= 0x20 } }) else { return }
        add("\r\n", name)
        add(": ", value)
    }

    /// As milliseconds, with one to three digits after the point.
    mutating func add(_ label: StaticString, microseconds: UInt64) {
        add(label, microseconds / 1000)
        buffer.writeStaticString(".")
        var rest = microseconds % 1000
        var unit = 100 as UInt64
        repeat {
            write(rest / unit)
            rest = rest % unit
            unit = unit / 10
        } while rest > 0
    }

    mutating func endHead() { buffer.writeStaticString("\r\n\r\n") }

    mutating func add(body: [UInt8]) { body.withUnsafeBytes { _ = buffer.writeBytes($0) } }

    private mutating func write(_ number: UInt64) {
        if number >= 10 { write(number / 10) }
        buffer.writeInteger(UInt8(ascii: "0") + UInt8(number % 10))
    }
}
