import Testing
import WireFormat

/// Errors say where a JSON text is wrong.
struct JSONFaultTests {
    private func message(_ text: String, origin: (line: Int, column: Int)? = nil) -> String? {
        #expect(throws: WireError.self) { try JSONReader.readFile(Array(text.utf8), origin: origin) }?.message
    }

    @Test func `a request's error names the byte, and a file's the line and column`() {
        let text = #"["\ud800"]"#
        #expect(throws: WireError("unpaired surrogate at byte 4")) { try JSONReader.read(Array(text.utf8)) }
        #expect(message(text) == "line 1, column 5: unpaired surrogate")
        #expect(message("[1,\n\"é\",]") == "line 2, column 5: a comma before ] is not allowed")
    }

    @Test func `a part of a file counts from its origin, and leaves out its first line`() {
        #expect(message("[1,]", origin: (7, 3)) == "column 6: a comma before ] is not allowed")
        #expect(message("[1,\n]", origin: (7, 3)) == "line 8, column 1: a comma before ] is not allowed")
    }
}
