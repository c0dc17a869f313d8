import BoardRules
import WireFormat

extension AccessFile {
    /// The text of an access file, changed to have these entries. Its comments and layout stay.
    ///
    /// Entries and tokens may have been removed, or added at the end; nothing else may differ.
    package func text(editing original: [UInt8], path: String) throws -> [UInt8] {
        var file = CommentedJSON(try TextDecoder.utf8(original))
        // Each edit moves what follows it, so the text is read again.
        while case let old = try AccessFile(file.text, path: path), old != self {
            guard let list = try file.value().member("principals"), let items = list.items else { break }
            if let gone = old.entries.firstIndex(where: { former in !entries.contains { $0.name == former.name } }) {
                file.remove(itemAt: gone, from: list)
            } else if let changed = old.entries.indices.first(where: { old.entries[$0].tokens != entries[$0].tokens }) {
                Self.edit(old.entries[changed].tokens, into: entries[changed].tokens, of: items[changed], in: &file)
            } else {
                file.append(entries[old.entries.count].json, to: list)
            }
        }
        return file.text
    }

    private static func edit(_ old: [Token], into new: [Token], of entry: JSONValue, in file: inout CommentedJSON) {
        guard let list = entry.member("tokens") else { return file.append("\"tokens\": []", to: entry) }
        guard list.items != nil else { return file.replace(list, with: "[]") }
        guard let gone = old.firstIndex(where: { !new.contains($0) }) else { return file.append(new[old.count].json, to: list) }
        file.remove(itemAt: gone, from: list)
    }
}

extension JSONValue {
    fileprivate func member(_ name: String) -> JSONValue? { members?.first { $0.name == name }?.value }
}
