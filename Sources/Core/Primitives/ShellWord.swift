/// Writes text so that any POSIX shell reads the same bytes from it.
///
/// This goes by scalars: a quote with a combining mark after it is another `Character`, but still a quote for a shell.
package enum ShellWord {
    /// The word is one line of visible characters, so that terminals and logs leave it as it is.
    package static func quoted(_ word: String) -> String {
        if !word.isEmpty, word.unicodeScalars.allSatisfy(isPlain) { return word }
        guard !word.unicodeScalars.contains(where: isHidden) else { return printed(word) }
        return "'" + word.unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined() + "'"
    }

    /// A path that no command takes for an option.
    package static func path(_ path: String) -> String { quoted(hasDash(path) ? "./" + path : path) }

    /// An option of `jobboard` with its value.
    package static func option(_ name: String, _ value: String) -> String { name + (hasDash(value) ? "=" : " ") + quoted(value) }

    /// Whether a command would take the word for an option.
    package static func hasDash(_ word: String) -> Bool { word.utf8.first == UInt8(ascii: "-") }

    private static func isPlain(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar {
        case "a"..."z", "A"..."Z", "0"..."9", "/", ".", "_", "-": true
        default: false
        }
    }

    /// Copying and pasting changes unusual spaces too.
    private static func isHidden(_ scalar: Unicode.Scalar) -> Bool {
        scalar.isUnseen || scalar != " " && scalar.properties.isWhitespace
    }

    /// Not all shells know `$'…'`. A substitution drops the line feeds at its end, so those come from the default `IFS`.
    private static func printed(_ word: String) -> String {
        let feeds = word.utf8.reversed().prefix { $0 == 0x0a }.count
        var format = ""
        for scalar in word.unicodeScalars.dropLast(feeds) {
            guard isHidden(scalar) || #"'"\%!"#.unicodeScalars.contains(scalar) || scalar == "-" && format.isEmpty else {
                format.unicodeScalars.append(scalar)
                continue
            }
            for byte in String(scalar).utf8 { format += "\\\(byte >> 6)\(byte >> 3 & 7)\(byte & 7)" }
        }
        return "\"$(printf '\(format)')" + String(repeating: "${IFS#??}", count: feeds) + "\""
    }
}
