/// A filter's conditions about details, prepared to judge many jobs. Each takes at most one pass over the bytes.
package struct DetailsMatcher: Sendable {
    private let values: [ValueSearch]
    private let texts: [TextSearch]

    package init(_ filter: JobFilter) {
        var values: [ValueSearch] = []
        var texts: [TextSearch] = []
        for case .details(let condition) in filter.terms {
            if let path = condition.path {
                values.append(ValueSearch(path: path, value: condition.text))
            } else {
                texts.append(TextSearch(condition.text))
            }
        }
        self.values = values
        self.texts = texts
    }

    /// Whether the details meet all conditions. For a text that is not JSON, the answer means nothing.
    package func takes(_ details: [UInt8]) -> Bool {
        details.withUnsafeBufferPointer { (bytes: UnsafeBufferPointer<UInt8>) -> Bool in
            for value in values {
                var walk = JSONWalk(bytes)
                guard value.isFound(&walk, depth: 0) else { return false }
            }
            for text in texts where !Self.isFound(text, in: bytes) { return false }
            return true
        }
    }

    private static func isFound(_ text: TextSearch, in bytes: UnsafeBufferPointer<UInt8>) -> Bool {
        var walk = JSONWalk(bytes)
        while let byte = walk.peek() {
            if byte == JSONWalk.quote {
                if walk.takeString({ text.isFound(in: $0) }) { return true }
            } else if JSONWalk.opens(byte) || JSONWalk.closes(byte) {
                walk.step()
            } else {
                let word = walk.takeWord()
                // Numbers start with a digit or a minus; true, false and null don't.
                if byte <= UInt8(ascii: "9"), text.isFound(in: word) { return true }
            }
        }
        return false
    }
}

private struct ValueSearch: Sendable {
    private let keys: [[UInt8]]
    /// For each key, the element of an array that it stands for.
    private let indexes: [Int?]
    private let text: [UInt8]
    private let number: ExactNumber?

    init(path: String, value: String) {
        let keys: [[UInt8]] = Array(path.utf8).split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false).map {
            Array($0)
        }
        self.keys = keys
        indexes = keys.map { (key: [UInt8]) -> Int? in
            key.allSatisfy(ExactNumber.isDigit) ? Int(String(decoding: key, as: UTF8.self)) : nil
        }
        text = Array(value.utf8)
        number = ExactNumber(Array(value.utf8))
    }

    /// Looks into the next value, to which `depth` keys have led. Unless it succeeds, the walk ends up behind that value.
    func isFound(_ walk: inout JSONWalk, depth: Int) -> Bool {
        guard let first = walk.peek() else { return false }
        let isAtEnd = depth == keys.count
        let isArray = first == UInt8(ascii: "[")
        if isAtEnd, !isArray { return isEqual(&walk) }
        guard JSONWalk.opens(first) else {
            walk.skipValue()
            return false
        }
        walk.step()
        var index = 0
        while let byte = walk.peek(), !JSONWalk.closes(byte) {
            if isAtEnd {
                if isEqual(&walk) { return true }
                continue
            }
            let key = keys[depth]
            let isOnPath: Bool = isArray ? indexes[depth] == index : walk.takeString({ Self.same($0, key) })
            if !isOnPath {
                walk.skipValue()
            } else if isFound(&walk, depth: depth + 1) {
                return true
            }
            index += 1
        }
        walk.step()
        return false
    }

    /// Takes the next value.
    private func isEqual(_ walk: inout JSONWalk) -> Bool {
        guard let first = walk.peek() else { return false }
        if first == JSONWalk.quote { return walk.takeString { Self.same($0, text) } }
        if JSONWalk.opens(first) {
            walk.skipValue()
            return false
        }
        let word = walk.takeWord()
        return Self.same(word, text) || (number != nil && ExactNumber(Array(word)) == number)
    }

    private static func same(_ left: UnsafeBufferPointer<UInt8>, _ right: [UInt8]) -> Bool {
        left.count == right.count && left.elementsEqual(right)
    }
}

/// A JSON number in a form that is the same for all its spellings, without rounding.
private struct ExactNumber: Sendable, Equatable {
    private let isNegative: Bool
    /// Without zeros at either end.
    private let digits: [UInt8]
    private let exponent: Int

    static func isDigit(_ byte: UInt8) -> Bool { byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9") }

    init?(_ text: [UInt8]) {
        let zero = UInt8(ascii: "0")
        let hasMinus = text.first == UInt8(ascii: "-")
        var rest: ArraySlice<UInt8> = text.dropFirst(hasMinus ? 1 : 0)
        var all: [UInt8] = Array(rest.prefix(while: Self.isDigit))
        guard all.count == 1 || (all.count > 1 && all[0] != zero) else { return nil }
        rest = rest.dropFirst(all.count)
        var power = 0
        if rest.first == UInt8(ascii: ".") {
            let fraction: ArraySlice<UInt8> = rest.dropFirst().prefix(while: Self.isDigit)
            guard !fraction.isEmpty else { return nil }
            all.append(contentsOf: fraction)
            power = -fraction.count
            rest = rest.dropFirst(1 + fraction.count)
        }
        if let letter = rest.popFirst() {
            guard letter | 0x20 == UInt8(ascii: "e"), let written = Int32(String(decoding: rest, as: UTF8.self)) else {
                return nil
            }
            power += Int(written)
        }
        while all.last == zero {
            all.removeLast()
            power += 1
        }
        isNegative = hasMinus && !all.isEmpty
        digits = Array(all.drop(while: { $0 == zero }))
        exponent = all.isEmpty ? 0 : power
    }
}
