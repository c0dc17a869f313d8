import Testing

/// A statement assigns one thing, so that a reader finds each name beside its value.
struct AssignmentTests {
    private static let returns = "assign first, then return"
    private static let packs = "assign one value in each statement"
    private static let operators: Set<Substring> = ["=", "+=", "-=", "*=", "/=", "&+=", "&-=", "|=", "&=", "^="]

    @Test func `no statement packs assignments, or returns one`() throws {
        var findings: [(path: String, what: String)] = []
        for file in SourceTree.swift {
            for (number, line) in file.linesOfCode {
                if let advice = Self.advice(for: line) { findings.append((file.path, "line \(number): \(advice)")) }
            }
        }
        try Exceptions.judge("assignments", findings)
    }

    @Test(arguments: [
        "(low, high) = (0, 1)", "let (low, high) = (first(a, b), 1)", "var (a, b): (Int, Int?) = (0, nil)",
        "if isNew { (self.a, b[f(1)]) = try (a, read()) }", "(a, b) = (", "(a, b) = (b, c)", "case .one: (a, b) = (1, 2)",
    ])
    func `packed assignments are found`(line: String) {
        #expect(Self.advice(for: line[...]) == Self.packs)
    }

    @Test(arguments: ["guard let id else { return count += 1 }", "return keys[board, key] = slot", "return _ = step(context)"])
    func `returned assignments are found`(line: String) {
        #expect(Self.advice(for: line[...]) == Self.returns)
    }

    @Test(arguments: [
        "(a, b[i]) = (b[i], a)", "let (job, isNew) = try post(a, b)", "let (a, b) = (x + y).split(at: 1)", "pair = (1, 2)",
        "func f(a: Int, b: Int) = (1, 2)", "return a == b", "return a <= b", "return all.map { $0.a = 1 }",
        "if a { return } else { b = 1 }", "private var halves: (UInt64, UInt64) = (0, 0)",
    ])
    func `swaps, the results of calls and comparisons are allowed`(line: String) {
        #expect(Self.advice(for: line[...]) == nil)
    }

    private static func advice(for line: Substring) -> String? {
        guard line.utf8.contains(UInt8(ascii: "=")) else { return nil }
        let terms = terms(of: line, separator: " ")
        for (index, term) in terms.enumerated() {
            let rest = terms[(index + 1)...]
            if term == "return", rest.contains(where: operators.contains) { return returns }
            if term.first == "{", let advice = advice(for: term.dropFirst()) { return advice }
            guard term.first == "(", let targets = elements(of: term.hasSuffix(":") ? term.dropLast() : term) else { continue }
            let isType = index >= 2 && ["let", "var"].contains(terms[index - 2]) && terms[index - 1].hasSuffix(":")
            guard !isType else { continue }
            let assignment = rest.dropFirst(term.hasSuffix(":") ? 1 : 0)
            guard assignment.first == "=", let value = assignment.first(where: { !["=", "try", "await"].contains($0) })
            else { continue }
            if value == "(" || elements(of: value).map({ $0.sorted() != targets.sorted() }) == true { return packs }
        }
        return nil
    }

    /// Nil unless the term is a tuple.
    private static func elements(of term: Substring) -> [Substring]? {
        guard term.first == "(", terms(of: term, separator: ".").count == 1, term.last == ")" else { return nil }
        let elements = terms(of: term.dropFirst().dropLast(), separator: ",").map { $0.drop { $0 == " " } }
        return elements.count > 1 ? elements : nil
    }

    /// Splits outside of brackets and quotes.
    private static func terms(of text: Substring, separator: Unicode.Scalar) -> [Substring] {
        var depth = 0
        var isQuoted = false
        return text.unicodeScalars.split { scalar in
            if scalar == "\"" { isQuoted.toggle() }
            guard !isQuoted else { return false }
            if scalar == "(" || scalar == "[" || scalar == "{" { depth += 1 }
            if scalar == ")" || scalar == "]" || scalar == "}" { depth = max(0, depth - 1) }
            return depth == 0 && scalar == separator
        }.map(Substring.init)
    }
}
