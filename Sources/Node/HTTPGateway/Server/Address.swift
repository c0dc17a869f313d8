/// The path and query of a request's address, decoded (RFC 3986, section 2.1).
struct Address: Sendable {
    let path: String
    let parts: [String]
    let query: [(name: String, value: String)]

    init(_ text: String) throws(Problem) {
        let halves = Array(text.utf8).split(separator: UInt8(ascii: "?"), maxSplits: 1, omittingEmptySubsequences: false)
        path = String(decoding: halves[0], as: UTF8.self)
        guard halves[0].first == UInt8(ascii: "/") else { throw .invalid("the request path must start with a slash") }
        var parts: [String] = []
        for part in halves[0].dropFirst().split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false) {
            guard let decoded = Self.decode(part, plusIsSpace: false) else { throw Self.badEscape }
            parts.append(decoded)
        }
        self.parts = parts == [""] ? [] : parts
        var query: [(name: String, value: String)] = []
        for pair in halves.count > 1 ? halves[1].split(separator: UInt8(ascii: "&")) : [] {
            let sides = pair.split(separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
            guard let name = Self.decode(sides[0], plusIsSpace: true),
                let value = sides.count > 1 ? Self.decode(sides[1], plusIsSpace: true) : ""
            else { throw Self.badEscape }
            query.append((name, value))
        }
        self.query = query
    }

    private static let badEscape = Problem.invalid("the URL contains invalid percent-encoding or UTF-8")

    /// Nil when an escape is wrong or the result is not UTF-8.
    private static func decode(_ text: ArraySlice<UInt8>, plusIsSpace: Bool) -> String? {
        guard text.contains(where: { $0 == UInt8(ascii: "%") || $0 == UInt8(ascii: "+") }) else {
            return String(decoding: text, as: UTF8.self)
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
