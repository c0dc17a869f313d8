import BoardRules
import Testing

@Suite struct JSONSyntaxTests {
    @Test(arguments: [
        "0", "-0", "1", "-12.5e+10", "1E400", "0.0", "true", "false", "null", "\"\"", "[]", "{}", " [ ] ", "\t{\r\n}\n",
        "[1,2,[3,{\"a\":[{}]}]]", "{\"a\":1,\"a\":2}", "{ \"a\" : null , \"\" : [ ] }", "\"\\\"\\\\\\/\\b\\f\\n\\r\\t\\u00aF\"",
        "\"\\ud800\"", "\"é ☃ 😀 \u{7f} \u{10ffff}\"", "\"twelve letters and then é and more\"", "[[],[[]],{}]",
    ])
    func `JSON is accepted`(text: String) {
        #expect(JSONSyntax.isValid(Array(text.utf8)))
    }

    @Test(arguments: [
        "", " ", "01", "-", "+1", "1.", ".5", "1e", "1e+", "0x1", "--1", "1 2", "tru", "True", "nul", "nulll", "NaN", "'a'", "\"",
        "\"a",
        "\"\\\"", "\"\\x\"", "\"\\u12\"", "\"\\u12g4\"", "\"\n\"", "\"a tab\there in a long text\"", "\"\u{0}\"", "[", "]", "[1",
        "[1,", "[,1]",
        "[1,]", "[1 2]", "{", "}", "{1:2}", "{\"a\"}", "{\"a\":}", "{\"a\":1,}", "{\"a\":1 \"b\":2}", "{,}", "[}", "{]", "[1}",
        "{\"a\":1]",
        "[]]", "{}{}", "\u{feff}1", "// c\n1", "1//", "\u{a0}1", "\"\\", "\"\\u", "[\"a\":1]",
    ])
    func `anything else is refused`(text: String) {
        #expect(!JSONSyntax.isValid(Array(text.utf8)))
    }

    @Test func `strings must be valid UTF-8`() {
        let bad: [[UInt8]] = [
            [0x80], [0xc0, 0x80], [0xc1, 0xbf], [0xc2], [0xc2, 0x41], [0xe0, 0x80, 0x80], [0xe0, 0xa0], [0xed, 0xa0, 0x80],
            [0xed, 0xbf, 0xbf], [0xef, 0xbf], [0xf0, 0x80, 0x80, 0x80], [0xf4, 0x90, 0x80, 0x80], [0xf5, 0x80, 0x80, 0x80],
            [0xff],
            [0xe2, 0x98, 0x22],
        ]
        for bytes in bad { #expect(!JSONSyntax.isValid([0x22] + bytes + [0x22]), "\(bytes)") }
        let good: [[UInt8]] = [
            [0xc2, 0x80], [0xdf, 0xbf], [0xe0, 0xa0, 0x80], [0xed, 0x9f, 0xbf], [0xee, 0x80, 0x80], [0xef, 0xbf, 0xbf],
            [0xf0, 0x90, 0x80, 0x80], [0xf4, 0x8f, 0xbf, 0xbf],
        ]
        for bytes in good { #expect(JSONSyntax.isValid([0x22] + bytes + [0x22]), "\(bytes)") }
    }

    @Test func `each place of a long string is looked at`() {
        for bad in [0x00, 0x1f, 0x22, 0x5c, 0x80, 0xff] as [UInt8] {
            for offset in 1...40 {
                var bytes = [UInt8](repeating: 0x61, count: 42)
                bytes[0] = 0x22
                bytes[41] = 0x22
                bytes[offset] = bad
                #expect(!JSONSyntax.isValid(bytes), "\(bad) at \(offset)")
                bytes[offset] = 0x7f
                #expect(JSONSyntax.isValid(bytes))
            }
        }
    }

    @Test func `nesting has a bound`() {
        func nested(_ depth: Int, _ open: String, _ close: String) -> [UInt8] {
            Array((String(repeating: open, count: depth) + "1" + String(repeating: close, count: depth)).utf8)
        }
        #expect(JSONSyntax.isValid(nested(128, "[", "]")) && !JSONSyntax.isValid(nested(129, "[", "]")))
        #expect(JSONSyntax.isValid(nested(64, "{\"a\":[", "]}")) && !JSONSyntax.isValid(nested(65, "{\"a\":[", "]}")))
        #expect(!JSONSyntax.isValid(nested(64, "{\"a\":[", "}]")))
        #expect(!JSONSyntax.isValid(nested(1_000_000, "[", "]")))
    }

    @Test func `garbage gets an answer`() {
        var random = SeededRandom(seed: 4)
        let alphabet = Array("{}[]\",:\\u0 1eE+-.tfn\n".utf8) + [0xc3, 0xa9, 0xff]
        var valid = 0
        for _ in 0..<20_000 {
            let bytes = (0..<random.below(12)).map { _ in random.pick(alphabet) }
            if JSONSyntax.isValid(bytes) { valid += 1 }
        }
        #expect(valid > 100)
    }

    /// The grammar permits an unpaired surrogate, although it is no valid character (RFC 8259, section 8.2). `WireFormat`'s
    /// reader refuses it, since it creates strings. This check must keep accepting it, because existing logs may contain it.
    @Test func `half a surrogate pair is syntax`() {
        #expect(JSONSyntax.isValid(Array(#""\ude00""#.utf8)) && JSONSyntax.isValid(Array(#"{"a":"\ud83dx"}"#.utf8)))
    }

    @Test func `brackets must match in the levels around a value of the greatest depth`() {
        let value = String(repeating: "[", count: 128) + String(repeating: "]", count: 128)
        func isValid(_ text: String) -> Bool { JSONSyntax.fault(in: Array(text.utf8), deepest: .max) == nil }
        #expect(isValid(#"{"a":[{"b":\#(value),"c":1}],"d":1}"#) && !isValid(#"{"a":[{"b":\#(value)}]]"#))
        #expect(!isValid(String(repeating: "[", count: 9) + value + String(repeating: "]", count: 9)))
    }
}
