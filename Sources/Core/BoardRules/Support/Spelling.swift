/// Reads values as people write them. Options, variables, filters, files and HTTP all use these functions.
package enum Spelling {
    /// Without white space, including no-break spaces, at either end.
    package static func trimmed(_ text: some StringProtocol) -> String {
        var scalars = Substring(text).unicodeScalars.drop(while: \.properties.isWhitespace)
        while scalars.last?.properties.isWhitespace == true { scalars.removeLast() }
        return String(scalars)
    }

    /// The form in which words are compared: `Very High` and `very-high` become `very_high`.
    package static func word(_ text: some StringProtocol) -> String {
        String(trimmed(text).lowercased().map { $0 == "-" || $0 == " " ? "_" : $0 })
    }

    package static func flag(_ text: some StringProtocol) -> Bool? {
        switch word(text) {
        case "true", "yes", "on", "1": true
        case "false", "no", "off", "0": false
        default: nil
        }
    }

    /// Reads `1500`, `1500.0`, `1.5e3` or `1,500,000`. Refuses `1,500` and `1.500`, which mean different numbers in different
    /// countries.
    package static func wholeNumber(_ text: some StringProtocol) -> UInt64? {
        let text = trimmed(text).trimmingPrefix("+")
        guard let separator = text.first(where: { ",._' \u{a0}\u{202f}".contains($0) }) else { return decimal(text) }
        let groups = text.split(separator: separator, omittingEmptySubsequences: false)
        guard (1...3).contains(groups[0].count), groups.dropFirst().allSatisfy({ $0.count == 3 && $0.allSatisfy(isDigit) }) else {
            return decimal(text.replacing(",", with: "."))
        }
        return groups.count == 2 && ",.".contains(separator) ? nil : decimal(groups.joined())
    }

    /// The value of an unsigned number in JSON's notation, if it is exactly a whole number that fits.
    package static func decimal(_ text: some StringProtocol) -> UInt64? {
        guard let first = text.first, isDigit(first) else { return nil }
        if let plain = UInt64(text) { return plain }
        let parts = text.split(maxSplits: 1, omittingEmptySubsequences: false) { $0 == "e" || $0 == "E" }
        let sides = parts[0].split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        guard sides.allSatisfy({ !$0.isEmpty && $0.allSatisfy(isDigit) }), let exponent = parts.count > 1 ? Int16(parts[1]) : 0
        else { return nil }
        var digits = String(sides.joined())
        var shift = Int(exponent) - (sides.count > 1 ? sides[1].count : 0)
        while shift < 0, digits.last == "0" {
            digits.removeLast()
            shift += 1
        }
        guard digits.contains(where: { $0 != "0" }) else { return 0 }
        return (0...20).contains(shift) ? UInt64(digits + String(repeating: "0", count: shift)) : nil
    }

    // Requests have numbers in their headers and bodies. These overloads read plain ones without the cost of generic code.
    package static func wholeNumber(_ text: String) -> UInt64? { plainNumber(text) ?? wholeNumber(text[...]) }
    package static func decimal(_ text: String) -> UInt64? { plainNumber(text) ?? decimal(text[...]) }

    /// Nil unless the text is only digits, and too few of them to overflow.
    private static func plainNumber(_ text: String) -> UInt64? {
        guard (1...19).contains(text.utf8.count) else { return nil }
        var number: UInt64 = 0
        for byte in text.utf8 {
            guard (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) else { return nil }
            number = 10 * number + UInt64(byte - UInt8(ascii: "0"))
        }
        return number
    }

    static func isDigit(_ character: Character) -> Bool { character.isASCII && character.isNumber }
}

/// An enum whose cases have names.
public protocol NamedCase: CaseIterable {
    /// The name in the command line and in JSON.
    var name: String { get }
}

extension NamedCase {
    /// The case with this name, in any letter case and with `-` or a space for `_`.
    package init?(spelled text: some StringProtocol) {
        let exact = Self.allCases.first { $0.name == text }
        guard let found = exact ?? Self.allCases.first(where: { [word = Spelling.word(text)] in $0.name.lowercased() == word })
        else { return nil }
        self = found
    }
}

extension JobState: NamedCase {}
extension JobPriority: NamedCase {}
extension KeyConflict: NamedCase {}

extension JobID {
    /// Also reads a uuid without dashes, in braces, as a URN, or with white space around it.
    package init?(spelled text: some StringProtocol) {
        if let id = JobID(text) {
            self = id
            return
        }
        var digits = Spelling.trimmed(text).lowercased().trimmingPrefix("urn:uuid:")
        if digits.first == "{", digits.last == "}" { digits = digits.dropFirst().dropLast() }
        if digits.count == 32 {
            for offset in [20, 16, 12, 8] { digits.insert("-", at: digits.index(digits.startIndex, offsetBy: offset)) }
        }
        self.init(digits)
    }

    /// The first 8 hex digits, which lists show.
    package var shortForm: UInt32 { UInt32(high >> 32) }

    /// Reads such 8 digits.
    package static func shortForm(_ text: some StringProtocol) -> UInt32? {
        let digits = Spelling.trimmed(text)
        return digits.utf8.count == 8 && digits.allSatisfy(\.isHexDigit) ? UInt32(digits, radix: 16) : nil
    }
}
