/// A few words, which can be looked up without making a string. Each of at most 16 bytes is packed into a number.
struct Vocabulary: Sendable {
    private let words: [String]
    private let packed: [UInt128]
    private let long: [(index: Int, bytes: [UInt8])]

    init(_ words: [String]) {
        precondition(words.count <= UInt64.bitWidth)
        self.words = words
        // No text without control characters packs to 1.
        packed = words.map { $0.utf8.count > 16 ? 1 : Self.pack($0) }
        long = words.indices.filter { words[$0].utf8.count > 16 }.map { ($0, Array(words[$0].utf8)) }
    }

    func index(of word: UInt128) -> Int? { packed.firstIndex(of: word) }

    /// For a word of more than 16 bytes.
    func index(ofLong word: UnsafeBufferPointer<UInt8>) -> Int? { long.first { $0.bytes.elementsEqual(word) }?.index }

    /// A set of words, with a bit for each index.
    func set(of some: [String]) -> UInt64 {
        some.compactMap { words.firstIndex(of: $0) }.reduce(0) { $0 | 1 << $1 }
    }

    private static func pack(_ word: String) -> UInt128 { word.utf8.reduce(0) { $0 << 8 | UInt128($1) } }
}
