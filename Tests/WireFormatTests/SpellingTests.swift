import BoardRules
import Testing
import WireFormat

@Suite struct SpellingTests {
    @Test(arguments: ["1500", " +1500 ", "1500.0", "1500,00", "1.5e3", "15000E-1", "1 500", "1'500", "1_500", "001500"])
    func `a whole number may be written in several ways`(text: String) {
        #expect(Spelling.wholeNumber(text) == 1500)
    }

    @Test(arguments: ["", "1,500", "1.500", "1.5", "-1", "1e-1", "1e30", "18446744073709551616", "0x10", "1e", "٣", "1 5"])
    func `an ambiguous or inexact number is refused`(text: String) {
        #expect(Spelling.wholeNumber(text) == nil)
    }

    @Test(arguments: [
        "0192F0C1-2F7A-4C3E-9D7B-5A1E0B6C4D21", "0192f0c12f7a4c3e9d7b5a1e0b6c4d21", "{0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21}",
        " 0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21\r", "urn:uuid:0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21",
    ])
    func `a uuid may be written in several ways`(text: String) {
        #expect(JobID(spelled: text)?.description == "0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21")
    }

    @Test(arguments: [
        "2027-01-05 09:00:00+00:00", "2027-01-05T09:00Z", "2027-01-05T11:00:00+0200", "2027-01-05 11:00:00+02",
        "2027-01-05 04:00:00 -0500", "2027-01-05 09:00:00 UTC", " 2027-01-05t09:00:00,000z ",
    ])
    func `a time may be written in several ways`(text: String) {
        #expect(RFC3339.parse(text).map(RFC3339.text) == "2027-01-05T09:00:00.000Z")
    }

    @Test(arguments: [
        ("2027-01-05 09:00", "no time zone"), ("2027-01-05", "no time of day"), ("1799139600", "seconds or milliseconds"),
        ("01/05/2027 09:00", "year-month-day"),
    ])
    func `an ambiguous time is refused with its cause`(text: String, cause: String) {
        #expect(RFC3339.parse(text) == nil && RFC3339.requirement(for: text).contains(cause))
    }

    @Test func `filters take the same spellings`() throws {
        let spelled = try JobFilter("STATE=Unclaimed Priority=very-high failures>0 age>=1.5h position<1e3")
        #expect(try spelled == JobFilter("state=UNCLAIMED priority=VERY_HIGH failures>=1 age>=90m position<=999"))
    }

    @Test(arguments: [1, 2, 3, 7])
    func `UTF-16 is converted however it is split`(pieceBytes: Int) throws {
        let text = "{\"é\": \"😀\"}"
        let bytes = ("\u{feff}" + text).utf16.flatMap { [UInt8($0 & 0xff), UInt8($0 >> 8)] }
        var decoder = TextDecoder()
        var result = [UInt8]()
        for start in stride(from: 0, to: bytes.count, by: pieceBytes) {
            result += try decoder.decode(Array(bytes[start...].prefix(pieceBytes)), isLast: false)
        }
        #expect(try result + decoder.decode([], isLast: true) == Array(text.utf8))
        #expect(throws: WireError.self) { try TextDecoder.utf8(bytes.dropLast()) }
        #expect(throws: WireError.self) { try TextDecoder.utf8(Array(bytes.dropFirst(2))) }
    }

    @Test func `comments and trailing commas go, and strings stay`() {
        let text = Array("{\"a\": \"//#\\\",]\", /* b */ \"c\": [1,], # d\n}".utf8)
        let plain = String(decoding: JSONReader.withoutComments(text), as: UTF8.self)
        #expect(plain.filter { !$0.isWhitespace } == "{\"a\":\"//#\\\",]\",\"c\":[1]}" && plain.utf8.count == text.count)
    }
}
