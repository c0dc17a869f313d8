import BoardRules
import Testing

@Suite struct DetailsMatcherTests {
    private static let cases: [(String, String, Bool)] = [
        ("details.a=4711", #"{"a":4711}"#, true), ("details.a=4711", #"{ "a" : 47.110e2 }"#, true),
        ("details.a=4711", #"{"a":"4711"}"#, true), ("details.a=4711", #"{"a":"4711.0"}"#, false),
        ("details.a=4711", #"{"a":[{},1,4711]}"#, true), ("details.a=4711", #"{"b":{"a":4711}}"#, false),
        ("details.a=9007199254740993", #"{"a":9007199254740992}"#, false), ("details.a=007", #"{"a":7}"#, false),
        ("details.a=0", #"{"a":-0.0}"#, true), ("details.a=1", #"{"a":1e99999999999999999999}"#, false),
        ("details.a.1.B=null", #"{"a":[{"B":1},{"B":null}]}"#, true), ("details.a.0=2", #"{"a":[1,2]}"#, false),
        ("details.a=1", #"{"x":"\",\"a\":1,}]\\","\u0061":1}"#, true), ("details.a=1", #"{"x":"\",\"a\":1"}"#, false),
        ("details.a=😀", #"{"a":"\ud83d\ude00"}"#, true), ("details.a=1 details.b=2", #"{"a":1,"b":3}"#, false),
        ("details~ADA/é", #"["x ada\/\u00e9"]"#, true), ("details~key", #"{"a KEY":1}"#, true),
        ("details~71", "[4711]", true), ("details~true", "[true]", false), ("details~ab", #"["a","b"]"#, false),
        ("details~n", #""\n""#, false), ("details~a", "", false),
    ]

    @Test func `conditions match values, whatever their spelling`() throws {
        for (filter, json, expected) in Self.cases {
            let isTaken = DetailsMatcher(try JobFilter(filter)).takes(Array(json.utf8))
            #expect(isTaken == expected, "\(filter) in \(json)")
        }
    }

    @Test(arguments: ["q", "aaB", "a-long-WANTED-text"])
    func `a text is found at every place of a long string`(wanted: String) throws {
        let matcher = DetailsMatcher(try JobFilter("details~\(wanted)"))
        for before in 0...40 {
            for filler in ["a", "x"] {
                let head = String(repeating: filler, count: before)
                let tail = String(repeating: "x", count: 40 - before)
                #expect(matcher.takes(Array("\"\(head)\(wanted.uppercased())\(tail)\"".utf8)))
                #expect(!matcher.takes(Array("\"\(head)\(wanted.dropLast())\(tail)\"".utf8)))
            }
        }
    }

    @Test func `broken and deep texts are safe`() throws {
        var texts: [[UInt8]] = [[UInt8](repeating: UInt8(ascii: "["), count: 100_000)]
        for (_, json, _) in Self.cases {
            let bytes = Array(json.utf8)
            for cut in 0...bytes.count { texts += [Array(bytes[..<cut]), Array(bytes[cut...])] }
        }
        for filter in ["details.a=zz", "details.0.0=zz", "details~zz"] {
            let matcher = DetailsMatcher(try JobFilter(filter))
            for text in texts { #expect(!matcher.takes(text)) }
        }
    }

    @Test func `the text keeps the case of a path, and reads back`() throws {
        let filter = try JobFilter(#"details~"a b" DETAILS.Order.0="7" name=x"#)
        #expect(filter.description == #"name=x details.Order.0=7 details~"a b""#)
        let again = try JobFilter(filter.description)
        #expect(again == filter)
        #expect(filter.refusalForEvents != nil)
        #expect(BulkRequest(board: "b", filter: filter, action: .purge).refusal != nil)
    }

    @Test(arguments: ["details", "details=1", "details.=1", "details.a..b=1", "details.a~1", "details.a>=1", "details.a="])
    func `other forms are refused`(text: String) {
        #expect(throws: JobboardError.self) { try JobFilter(text) }
    }
}
