/// The path and query of a request's address, decoded (RFC 3986, section 2.1).
struct Address: Sendable {
    private(set) var parts: [String] = []
    private(set) var query: [(name: String, value: String)] = []

    init(_ text: String) throws(Problem) {
        var text = text
        guard text.utf8.first == UInt8(ascii: "/") else { throw .invalid("the request path must start with a slash") }
        guard text.withUTF8({ read($0) }) else { throw Self.badEscape }
    }

    /// Returns false for a wrong escape.
    private mutating func read(_ text: UnsafeBufferPointer<UInt8>) -> Bool {
        var rest = text.dropFirst()
        var path = Self.take(&rest, upTo: "?")
        parts.reserveCapacity(6)
        var hasMore = !path.isEmpty
        while hasMore {
            hasMore = path.contains(UInt8(ascii: "/"))
            guard let part = Self.decode(Self.take(&path, upTo: "/"), plusIsSpace: false) else { return false }
            parts.append(part)
        }
        while !rest.isEmpty {
            var pair = Self.take(&rest, upTo: "&")
            guard !pair.isEmpty else { continue }
            guard let name = Self.decode(Self.take(&pair, upTo: "="), plusIsSpace: true),
                let value = Self.decode(pair, plusIsSpace: true)
            else { return false }
            query.append((name, value))
        }
        return true
    }

    private typealias Text = Slice<UnsafeBufferPointer<UInt8>>

    /// Removes what precedes the separator, and that too.
    private static func take(_ text: inout Text, upTo separator: Unicode.Scalar) -> Text {
        let taken = text.prefix { $0 != UInt8(ascii: separator) }
        text = text[taken.endIndex...].dropFirst()
        return taken
    }

    private static let badEscape = Problem.invalid("the URL contains invalid percent-encoding or UTF-8")

    /// Nil when an escape is wrong or the result is not UTF-8.
    private static func decode(_ text: Text, plusIsSpace: Bool) -> String? {
        guard text.contains(where: { $0 == UInt8(ascii: "%") || $0 == UInt8(ascii: "+") }) else {
            return String(decoding: UnsafeBufferPointer(rebasing: text), as: UTF8.self)
        }
        var bytes: [UInt8] = []
        var rest = text
        while let byte = rest.popFirst() {
            switch byte {
            case UInt8(ascii: "%"):
                guard let high = rest.popFirst().flatMap(digit), let low = rest.popFirst().flatMap(digit) else { return nil }
                bytes.append(high << 4 | low)
            case UInt8(ascii: "+") where plusIsSpace: bytes.append(UInt8(ascii: " "))
            default: bytes.append(byte)
            }
        }
        return String(validating: bytes, as: UTF8.self)
    }

    private static func digit(_ byte: UInt8) -> UInt8? {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): byte - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): byte - UInt8(ascii: "A") + 10
        default: nil
        }
    }
}
