import CProcess

/// How many columns of a terminal a text takes: two for most Chinese characters and emoji, none for an accent.
package enum TextWidth {
    package static func columns(of text: String) -> Int {
        if text.utf8.allSatisfy({ $0 < 0x80 }) { return text.utf8.count }
        return text.reduce(0) { $0 + columns(of: $1) }
    }

    /// A character of several scalars, such as a letter and its accent, is as wide as the widest of them.
    private static func columns(of character: Character) -> Int {
        character.unicodeScalars.reduce(0) { widest, scalar in
            let width = Int(jobboard_scalar_width(scalar.value))
            // What the C library does not know is taken for a letter.
            return max(widest, width < 0 ? 1 : width)
        }
    }

    /// Cuts a text that is wider than this, and marks the end with "…".
    package static func cut(_ text: String, to width: Int) -> String {
        guard columns(of: text) > width else { return text }
        var kept = ""
        var used = 0
        for character in text {
            used += columns(of: character)
            guard used < width else { break }
            kept.append(character)
        }
        return kept + "…"
    }
}
