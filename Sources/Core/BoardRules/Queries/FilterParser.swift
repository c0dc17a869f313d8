extension JobFilter {
    private static let limits = BoardLimits()

    /// Reads a filter such as `name^=re failures>=3`: conditions with blanks between them, all of which must hold.
    /// - Throws: `invalid_argument`, with the condition that is wrong and its column.
    public init(_ text: String) throws(JobboardError) {
        self.init()
        guard text.utf8.count <= Self.limits.filterBytes else {
            throw JobboardError(
                .invalidArgument, "a filter must be at most \(Self.limits.filterBytes) bytes, not \(text.utf8.count)")
        }
        var parser = FilterParser(text, longestValue: Self.limits.nameBytes)
        while let term = try parser.next() {
            if !term.field.takesSeveral, terms.contains(where: { $0.field == term.field }) {
                throw parser.error("\(term.field.symbol) appears twice in the filter, and all conditions must match")
            }
            guard !repeats(term) else { throw parser.error("duplicate condition") }
            insert(term)
            guard terms.count <= Self.limits.filterTerms else {
                throw parser.error("a filter can have at most \(Self.limits.filterTerms) conditions")
            }
        }
    }
}

/// Reads the conditions of a filter one after another. It goes by scalars, so that a combining mark hides no quote or blank.
struct FilterParser {
    private let text: [Unicode.Scalar]
    /// The maximum length of a value, in bytes.
    private let longestValue: Int
    private var offset = 0
    /// Where the current condition begins.
    private var start = 0

    init(_ text: String, longestValue: Int) {
        self.text = Array(text.unicodeScalars)
        self.longestValue = longestValue
    }

    static func isBlank(_ scalar: Unicode.Scalar) -> Bool { " \t\n\r".unicodeScalars.contains(scalar) }

    /// Whether operators consist of this character. A value that begins with one must be quoted.
    static func isOperator(_ scalar: Unicode.Scalar) -> Bool { "=^<>~!".unicodeScalars.contains(scalar) }

    /// The next condition; nil at the end.
    mutating func next() throws(JobboardError) -> JobFilter.Term? {
        _ = take(while: Self.isBlank)
        start = offset
        guard offset < text.count else { return nil }
        let written = take { !Self.isBlank($0) && !Self.isOperator($0) && $0 != "\"" }
        let name = written.lowercased()
        if name == "details" || name.utf8.starts(with: "details.".utf8) {
            return .details(try details(String(written.unicodeScalars.dropFirst(7))))
        }
        let symbol = name + take(while: Self.isOperator)
        if let term = try exactTerm(symbol) { return term }
        guard let field = JobFilter.Field.allCases.first(where: { $0.symbol == symbol }) else {
            throw error(Self.hint(name: name, symbol: symbol))
        }
        let value = try value()
        guard !value.isEmpty else { throw error("missing value after \(symbol)") }
        return try term(field, value)
    }

    /// `dotted`: the path with the dot before it; empty if there is none.
    private mutating func details(_ dotted: String) throws(JobboardError) -> DetailsTerm {
        let symbol = take(while: Self.isOperator)
        guard symbol == (dotted.isEmpty ? "~" : "=") else { throw error(Self.detailsForms) }
        let wanted = try checked(value())
        guard !wanted.isEmpty else { throw error("missing value after \(symbol)") }
        guard !dotted.isEmpty else { return DetailsTerm(containing: wanted) }
        let path = try checked(String(dotted.unicodeScalars.dropFirst()))
        guard !path.unicodeScalars.split(separator: ".", omittingEmptySubsequences: false).contains(where: \.isEmpty) else {
            throw error("a path is keys with single dots between them, such as details.order.id")
        }
        return DetailsTerm(path: path, equals: wanted)
    }

    private static let detailsForms = "expected details.PATH=VALUE or details~TEXT"

    /// `failures>0` stands for `failures>=1`.
    private mutating func exactTerm(_ symbol: String) throws(JobboardError) -> JobFilter.Term? {
        func next(_ number: UInt64) -> UInt64 { number == .max ? number : number + 1 }
        switch symbol {
        case "failures>": return .failures(atLeast: next(try number(value())))
        case "claims>": return .claims(atLeast: next(try number(value())))
        case "age>": return .age(atLeastMilliseconds: next(try age(value())))
        case "running>": return .running(atLeastMilliseconds: next(try age(value())))
        case "age<=": return .posted(withinMilliseconds: next(try age(value())))
        case "finished<=": return .finished(withinMilliseconds: next(try age(value())))
        case "finished>": return .finishedAgo(atLeastMilliseconds: next(try age(value())))
        case "position<": return .position(atMost: max(try number(value()), 1) - 1)
        default: return nil
        }
    }

    private static func hint(name: String, symbol: String) -> String {
        let symbols = JobFilter.Field.allCases.map(\.symbol)
        let known = symbols.filter { String($0.unicodeScalars.prefix { !isOperator($0) }) == name }
        if !known.isEmpty { return "expected \(known.joined(separator: " or ")) followed by a value" }
        return "a condition must start with one of \(symbols.joined(separator: " "))"
    }

    private mutating func take(while belongs: (Unicode.Scalar) -> Bool) -> String {
        let end = text[offset...].firstIndex { !belongs($0) } ?? text.count
        defer { offset = end }
        return String(String.UnicodeScalarView(text[offset..<end]))
    }

    /// Up to the next blank, or what is between quotes. There, `\"` and `\\` stand for a quote and a backslash.
    private mutating func value() throws(JobboardError) -> String {
        guard offset < text.count, text[offset] == "\"" else { return take { !Self.isBlank($0) } }
        var value = ""
        offset += 1
        while offset < text.count, text[offset] != "\"" {
            if text[offset] == "\\", offset + 1 < text.count { offset += 1 }
            value.unicodeScalars.append(text[offset])
            offset += 1
        }
        guard offset < text.count else { throw error("missing closing quote") }
        offset += 1
        guard offset == text.count || Self.isBlank(text[offset]) else {
            throw error("expected a space after the closing quote")
        }
        return value
    }

    private func term(_ field: JobFilter.Field, _ value: String) throws(JobboardError) -> JobFilter.Term {
        switch field {
        case .state: .state(JobStates(try words(value, "state")))
        case .priority: .priority(JobPriorities(try words(value, "priority")))
        case .failures: .failures(atLeast: try number(value))
        case .claims: .claims(atLeast: try number(value))
        case .position: .position(atMost: try number(value))
        case .age: .age(atLeastMilliseconds: try age(value))
        case .running: .running(atLeastMilliseconds: try age(value))
        case .posted: .posted(withinMilliseconds: try age(value))
        case .finished: .finished(withinMilliseconds: try age(value))
        case .finishedAgo: .finishedAgo(atLeastMilliseconds: try age(value))
        case .board: .board(try checked(value))
        case .name: .name(try checked(value))
        case .namePrefix: .namePrefix(try checked(value))
        case .owner: .owner(try checked(value))
        case .tag: .tag(try checked(value))
        case .failure: .failure(containing: try checked(value))
        case .details: throw error(Self.detailsForms)
        case .key: .key(try checked(value))
        case .group: .group(try group(value))
        case .schedule: .schedule(try checked(value))
        case .waitsFor: .waitsFor(try checked(value))
        }
    }

    /// Words with commas between them, in any case and with `-` for `_`.
    private func words<Value: NamedCase>(_ value: String, _ what: String) throws(JobboardError) -> [Value] {
        var found: [Value] = []
        for piece in value.split(separator: ",", omittingEmptySubsequences: false) {
            guard let value = Value(spelled: piece) else {
                throw error("\(what) must be one of \(Value.allCases.map(\.name).joined(separator: ", "))")
            }
            found.append(value)
        }
        return found
    }

    /// No group has a star in its name, so a pattern as policies have it would silently match nothing.
    private func group(_ value: String) throws(JobboardError) -> String {
        guard !value.unicodeScalars.contains("*") else {
            throw error("expected the name of one group; patterns are for policies")
        }
        return try checked(value)
    }

    private func number(_ value: String) throws(JobboardError) -> UInt64 {
        guard let number = Spelling.wholeNumber(value) else { throw error("the value must be a whole number") }
        return number
    }

    private func age(_ value: String) throws(JobboardError) -> UInt64 {
        guard let milliseconds = Spelling.milliseconds(value) else { throw error("an age must be \(Spelling.durationForms)") }
        return milliseconds
    }

    private func checked(_ value: String) throws(JobboardError) -> String {
        guard value.utf8.count <= longestValue else { throw error("a value must be at most \(longestValue) bytes") }
        guard !value.hasControlCharacter else { throw error("a value must not contain control characters") }
        return value
    }

    /// An error about the current condition, which the message names with its column.
    func error(_ message: String) -> JobboardError {
        let longest = 40
        let end = text[start...].firstIndex(where: Self.isBlank) ?? text.count
        let shown = String.UnicodeScalarView(text[start..<min(end, start + longest)])
        let quoted = String(shown) + (end > start + longest ? "…" : "")
        return JobboardError(.invalidArgument, "filter, column \(start + 1), '\(quoted)': \(message)")
    }
}
