import Testing

@testable import WireFormat

@Suite struct JSONTableTests {
    private struct Sample: JSONObject {
        var count = 1
        var label: String?
        var parts: [Sample] = []

        static let jsonTable = JSONTable<Self>([
            .key("count") { $0.count },
            .key("label", as: .word(["a"])) { $0.label },
            .ifSet("extra") { $0.label },
            .setting("limit", as: .number(1...9)) { $0.label?.count },
        ])
    }

    private func text<Root>(_ root: Root, as table: JSONTable<Root>) -> String {
        var writer = JSONWriter()
        table.write(root, to: &writer)
        return writer.text
    }

    @Test func `nil is written as null, unless the row omits it`() {
        #expect(text(Sample(), as: Sample.jsonTable) == #"{"count":1,"label":null,"limit":null}"#)
        #expect(text(Sample(label: "a"), as: Sample.jsonTable) == #"{"count":1,"label":"a","extra":"a","limit":1}"#)
    }

    @Test func `the schema requires the keys that are always written, and allows null where a value can be nil`() {
        let fields = Sample.jsonTable.fields
        #expect(fields.filter(\.isRequired).map(\.name) == ["count", "label"])
        #expect(fields.filter { if case .nullable = $0.schema { false } else { true } }.map(\.name) == ["count"])
        guard case .nullable(.word(["a"])) = fields[1].schema else {
            Issue.record("a narrower schema replaces that of the type: \(fields[1].schema)")
            return
        }
    }

    @Test func `a table can contain the keys of another, and its schema can list them in another order`() {
        let table = JSONTable<Sample>([.keys(of: Sample.jsonTable) { $0 }, .key("parts") { $0.parts }])
            .documented(inOrder: "parts label")
        #expect(table.fields.map(\.name) == ["count", "parts", "extra", "limit", "label"])
        #expect(
            text(Sample(parts: [Sample(count: 2)]), as: table)
                == #"{"count":1,"label":null,"limit":null,"parts":[{"count":2,"label":null,"limit":null}]}"#)
    }
}
