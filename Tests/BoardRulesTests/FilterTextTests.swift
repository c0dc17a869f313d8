import BoardRules
import Testing

@Suite struct FilterTextTests {
    /// What is written, and the canonical text of the filter.
    @Test(
        arguments: [
            ("", ""), (" \t\n ", ""), ("name=resize", "name=resize"), ("state=claimed,Trashed", "state=CLAIMED,TRASHED"),
            ("failures>=3  name^=re", "name^=re failures>=3"), ("priority=very-high", "priority=VERY_HIGH"),
            ("name=\"two words\"", "name=\"two words\""), ("name=\"plain\"", "name=plain"), ("name=a\"b\\", "name=a\"b\\"),
            ("failure~\"say \\\"no\\\" \\\\\"", "failure~\"say \\\"no\\\" \\\\\""), ("name=\"=x\"", "name=\"=x\""),
            ("age>=90s", "age>=90s"), ("age>=120s", "age>=2m"), ("age>=48h", "age>=2d"), ("age>=1500ms", "age>=1500ms"),
            ("age>=0d", "age>=0s"), ("tag=b tag=a", "tag=a tag=b"), ("failure~x failure~y", "failure~x failure~y"),
            (
                "key=k failure~f position<=9 age>=1h claims>=2 failures>=1 priority=LOW tag=t owner=w name^=n name=n board=b "
                    + "state=COMPLETE",
                "state=COMPLETE board=b name=n name^=n owner=w tag=t priority=LOW failures>=1 claims>=2 age>=1h position<=9 "
                    + "failure~f key=k"
            ),
        ] as [(String, String)])
    func `a filter has one canonical text, which reads as the same filter`(written: String, canonical: String) throws {
        let filter = try JobFilter(written)
        #expect(filter.description == canonical)
        #expect(try JobFilter(canonical) == filter)
        #expect(JobFilter(filter.terms.reversed()) == filter)
        #expect(filter.isEmpty == canonical.isEmpty)
    }

    /// Each error has one line and names the condition with its column.
    @Test(
        arguments: [
            ("resize", "column 1, 'resize': a condition must start with one of state= board= "),
            ("name=a colour=red", "column 8, 'colour=red': a condition must start with one of state= board= "),
            ("  failures=3", "column 3, 'failures=3': expected failures>= followed by a value"),
            ("name~x", "column 1, 'name~x': expected name= or name^= followed by a value"),
            ("name==x", "column 1, 'name==x': expected name= or name^= followed by a value"),
            ("name=", "column 1, 'name=': missing value after name="),
            ("name=\"\"", "column 1, 'name=\"\"': missing value after name="),
            ("name=\"a", "column 1, 'name=\"a': missing closing quote"),
            ("name=\"a\"b", "column 1, 'name=\"a\"b': expected a space after the closing quote"),
            ("name=a\u{7}", "column 1, 'name=a\u{7}': a value must not contain control characters"),
            ("state=OPEN", "column 1, 'state=OPEN': state must be one of UNCLAIMED, CLAIMED, COMPLETE, TRASHED"),
            ("state=,CLAIMED", "column 1, 'state=,CLAIMED': state must be one of UNCLAIMED, CLAIMED, COMPLETE, TRASHED"),
            ("priority=URGENT", "column 1, 'priority=URGENT': priority must be one of VERY_HIGH, HIGH, NORMAL, LOW, VERY_LOW"),
            ("failures>=-1", "column 1, 'failures>=-1': the value must be a whole number"),
            ("claims>=99999999999999999999", "column 1, 'claims>=99999999999999999999': the value must be a whole number"),
            ("age>=1y", "column 1, 'age>=1y': an age must be a duration such as"),
            ("tag=a tag=b tag=a", "column 13, 'tag=a': duplicate condition"),
            (
                "age>=99999999999999999d",
                "column 1, 'age>=99999999999999999d': an age must be a duration such as"
            ),
            ("name=a name=b", "column 8, 'name=b': name= appears twice in the filter, and all conditions must match"),
        ] as [(String, String)])
    func `what is wrong is said in one line`(written: String, message: String) {
        let error = refusal(of: written)
        #expect(error?.code == .invalidArgument)
        #expect(error?.message.hasPrefix("filter, " + message) == true, "\(error?.message ?? "accepted")")
        #expect(error?.message.contains("\n") == false)
    }

    @Test func `a filter has a bounded length and number of conditions`() {
        let limits = BoardLimits()
        let tags = (1...limits.filterTerms + 1).map { "tag=t\($0)" }
        #expect(refusal(of: tags.dropLast().joined(separator: " ")) == nil)
        #expect(refusal(of: tags.joined(separator: " "))?.message.hasSuffix("a filter can have at most 16 conditions") == true)
        #expect(refusal(of: "name=" + String(repeating: "n", count: 255)) == nil)
        #expect(refusal(of: "name=" + String(repeating: "n", count: 256))?.message.hasSuffix("at most 255 bytes") == true)
        #expect(refusal(of: String(repeating: " ", count: 2049))?.message == "a filter must be at most 2048 bytes, not 2049")
    }

    @Test func `what is given apart from the filter must not be in it`() throws {
        var filter = try JobFilter("name=a state=CLAIMED")
        try filter.add(.owner("w"))
        try filter.add(.state([]))
        #expect(filter.description == "state=CLAIMED name=a owner=w")
        #expect(throws: JobboardError.self) { try filter.add(.name("a")) }
    }

    private func refusal(of text: String) -> JobboardError? {
        do throws(JobboardError) {
            _ = try JobFilter(text)
            return nil
        } catch {
            return error
        }
    }
}
