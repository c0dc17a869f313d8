/// A few words of at most 16 bytes, each packed into a number, so that looking one up makes no string.
struct Vocabulary: Sendable {
    private let packed: [UInt128]

    init(_ words: [String]) {
        precondition(words.count <= UInt64.bitWidth)
        // A longer word is never found: no text without control characters packs to 1.
        packed = words.map { $0.utf8.count > 16 ? 1 : Self.pack($0) }
    }

    func index(of word: UInt128) -> Int? { packed.firstIndex(of: word) }

    /// A set of words, with a bit for each index.
    func set(of words: [String]) -> UInt64 {
        words.compactMap { index(of: Self.pack($0)) }.reduce(0) { $0 | 1 << $1 }
    }

    private static func pack(_ word: String) -> UInt128 { word.utf8.reduce(0) { $0 << 8 | UInt128($1) } }
}
