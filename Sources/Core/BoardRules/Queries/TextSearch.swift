/// Finds a text in others, in a time proportional to their length whatever they contain (Knuth, Morris and Pratt). Upper and
/// lower case of A to Z are the same.
struct TextSearch: Sendable {
    private let wanted: [UInt8]
    /// For each beginning of `wanted`, the length of the longest shorter one with which it ends.
    private let borders: [Int]

    init(_ text: String) {
        wanted = text.utf8.map(Self.lowercased)
        var borders = [0]
        for offset in wanted.indices.dropFirst() {
            borders.append(Self.extend(borders[offset - 1], by: wanted[offset], wanted, borders))
        }
        self.borders = borders
    }

    /// Whether the text contains the wanted one. False if there is no text.
    func isFound(in text: String?) -> Bool {
        guard let text else { return false }
        return text.utf8.withContiguousStorageIfAvailable { isFound(in: $0) } ?? Array(text.utf8).withUnsafeBufferPointer(isFound)
    }

    func isFound(in text: UnsafeBufferPointer<UInt8>) -> Bool {
        guard !wanted.isEmpty else { return true }
        var length = 0
        var offset = 0
        while offset < text.count {
            if length == 0 { offset = possibleStart(from: offset, in: UnsafeRawBufferPointer(text)) }
            let end = min(offset + 8, text.count)
            while offset < end {
                length = Self.extend(length, by: Self.lowercased(text[offset]), wanted, borders)
                if length == wanted.count { return true }
                offset += 1
            }
        }
        return false
    }

    /// Skips eight places at a time, as long as none has both the first and the last wanted byte where they belong.
    private func possibleStart(from start: Int, in text: UnsafeRawBufferPointer) -> Int {
        let ones: UInt64 = 0x0101_0101_0101_0101
        let cases: UInt64 = 0x2020_2020_2020_2020
        let span = wanted.count - 1
        let firsts: UInt64 = UInt64(wanted[0]) &* ones
        let lasts: UInt64 = UInt64(wanted[span]) &* ones
        var offset = start
        while offset + span + 8 <= text.count {
            let front: UInt64 = text.loadUnaligned(fromByteOffset: offset, as: UInt64.self) ^ firsts
            let back: UInt64 = text.loadUnaligned(fromByteOffset: offset + span, as: UInt64.self) ^ lasts
            let differences: UInt64 = (front | back) & ~cases
            let zeros: UInt64 = (differences &- ones) & ~differences
            guard zeros & 0x8080_8080_8080_8080 == 0 else { break }
            offset += 8
        }
        return offset
    }

    /// The length of the longest beginning of `wanted` that stands at the end of the text, once `byte` follows one of `length`
    /// bytes, which is shorter than `wanted`.
    @inline(__always)
    private static func extend(_ length: Int, by byte: UInt8, _ wanted: [UInt8], _ borders: [Int]) -> Int {
        var length = length
        while length > 0, wanted[length] != byte { length = borders[length - 1] }
        return wanted[length] == byte ? length + 1 : length
    }

    private static func lowercased(_ byte: UInt8) -> UInt8 {
        (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(byte) ? byte | 0x20 : byte
    }
}
