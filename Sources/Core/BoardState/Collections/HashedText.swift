/// A name or key with its hash, for use in dictionaries.
///
/// Swift normalises text to hash it, which takes 20 µs for 255 bytes of combining marks, and a dictionary hashes its keys again
/// whenever it grows. The hash differs between processes, so no result may depend on it.
struct HashedText: Hashable, Sendable {
    let text: String
    let hash: UInt32

    init(_ text: String) { self.init(text, hash: UInt32(truncatingIfNeeded: text.hashValue)) }

    /// `hash`: that of an earlier value with the same text.
    init(_ text: String, hash: UInt32) {
        self.text = text
        self.hash = hash
    }

    static func == (left: HashedText, right: HashedText) -> Bool { left.hash == right.hash && left.text == right.text }

    func hash(into hasher: inout Hasher) { hasher.combine(hash) }
}
