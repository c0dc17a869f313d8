import Testing
import WireFormat

/// Varints are written and read a word at a time, and a byte at a time near the end of the input.
@Suite struct VarintTests {
    private static let numbers: [UInt64] = (0..<64).flatMap { bit -> [UInt64] in
        [1 << bit, (1 << bit) - 1, 0xa5c3_96e1_d2b4_f078 >> bit, .max >> bit]
    }

    private static func spelled(_ number: UInt64) -> [UInt8] {
        number < 0x80 ? [UInt8(number)] : [UInt8(number & 0x7f) | 0x80] + spelled(number >> 7)
    }

    private static func read(_ bytes: [UInt8]) -> (number: UInt64, remaining: Int)? {
        bytes.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            return (try? reader.varint()).map { ($0, reader.remaining) }
        }
    }

    @Test func `a number is written as groups of seven bits`() {
        for number in Self.numbers {
            var writer = ByteWriter()
            writer.varint(number)
            let written = writer.bytes
            #expect(written == Self.spelled(number))
        }
    }

    @Test(arguments: [0, 1, 7, 8], [UInt8(0), 0xff]) func `what follows a number doesn't change it`(count: Int, filler: UInt8) {
        let rest = [UInt8](repeating: filler, count: count)
        for number in Self.numbers {
            let found = Self.read(Self.spelled(number) + rest)
            #expect(found?.number == number && found?.remaining == count)
        }
    }

    @Test(arguments: [0, 8]) func `a longer form than the shortest is refused`(count: Int) {
        for number in Self.numbers {
            let padded = Self.spelled(number).map { $0 | 0x80 } + [UInt8](repeating: 0, count: 1 + count)
            #expect(Self.read(padded) == nil)
        }
    }
}
