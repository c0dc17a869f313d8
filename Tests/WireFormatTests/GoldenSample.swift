import Testing

struct GoldenSample: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var bytes: [UInt8]
    var golden: String

    init(_ name: String, _ bytes: [UInt8], _ golden: String) {
        testDescription = name
        self.bytes = bytes
        self.golden = golden
    }

    var hex: String {
        bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
