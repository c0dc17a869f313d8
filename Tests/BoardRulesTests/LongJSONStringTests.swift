import BoardRules
import Testing

/// Long strings are scanned in wider steps than short ones.
@Suite struct LongJSONStringTests {
    private func text(_ middle: [UInt8], at offset: Int) -> [UInt8] {
        let letters = { [UInt8](repeating: 0x61, count: $0) }
        return Array("[\"".utf8) + letters(offset) + middle + letters(150 - offset) + Array("\"]".utf8)
    }

    @Test func `a special byte is found wherever it is`() {
        for offset in 0...150 {
            for byte in UInt8.min...UInt8.max where byte != 0x5c {
                let isPlain = (0x20...0x7f).contains(byte) && byte != 0x22
                #expect(JSONSyntax.isValid(text([byte], at: offset)) == isPlain, "\(byte) at \(offset)")
            }
            #expect(JSONSyntax.isValid(text(Array(#"\"é"#.utf8), at: offset)))
            #expect(!JSONSyntax.isValid(text(Array(#"\x"#.utf8), at: offset)))
        }
    }

    @Test func `only white space between tokens is removed, and only from a valid text`() {
        for offset in 0...150 {
            for kept in [" ", #"\" "#, #" ", "\q"#] {
                #expect(JSONSyntax.compacted(text(Array(kept.utf8), at: offset)) == text(Array(kept.utf8), at: offset))
            }
            let spaced = Array(#" \\", " "#.utf8)
            let compact = Array(#" \\"," "#.utf8)
            #expect(JSONSyntax.compacted(text(spaced, at: offset)) == text(compact, at: offset))
        }
    }
}
