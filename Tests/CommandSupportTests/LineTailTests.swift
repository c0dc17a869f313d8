import Testing

@testable import CommandSupport

@Suite struct LineTailTests {
    @Test(
        arguments: [
            ([""], ""), (["one"], "one"), (["one\n"], "one"), (["one\ntw", "o\n\n  \n"], "two"), (["one\n", "tw", "o"], "two"),
            (["a\tb\u{1B}[1m\n"], "a b"), (["\u{1B}[3", "1mred\u{1B}]0;title\u{7}\r\n"], "red"), (["10%\r99%\r"], "99%"),
        ] as [([String], String)])
    func `the last line with something in it is kept`(pieces: [String], line: String) {
        var tail = LineTail()
        for piece in pieces { tail.add(Array(piece.utf8)) }
        #expect(tail.line == line)
    }

    @Test func `the last twenty lines are kept`() {
        var tail = LineTail()
        tail.add(Array((1...25).map { "\($0)\n\n" }.joined().utf8))
        #expect(tail.lines == (6...25).map { "\($0)" })
    }

    @Test func `a long line is cut, not dropped`() {
        var tail = LineTail()
        tail.add(Array(("short\n" + String(repeating: "x", count: 201) + "\n").utf8))
        #expect(tail.line == String(repeating: "x", count: 200) + "…")
    }

    @Test func `a line of just the length stays whole, and no character is cut in two`() {
        var tail = LineTail()
        tail.add(Array(String(repeating: "x", count: 200).utf8))
        #expect(tail.line == String(repeating: "x", count: 200))
        tail = LineTail()
        tail.add(Array((String(repeating: "x", count: 198) + "€€").utf8))
        #expect(tail.line == String(repeating: "x", count: 198) + "…")
    }
}
