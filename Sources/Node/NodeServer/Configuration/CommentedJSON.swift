import WireFormat

/// Edits JSON that people wrote, and keeps its comments and layout. An edit outdates the values that were read before it.
struct CommentedJSON {
    private(set) var text: [UInt8]

    private static let newline = UInt8(ascii: "\n")

    init(_ text: [UInt8]) { self.text = text }

    func value() throws(WireError) -> JSONValue { try JSONReader.readFile(JSONReader.withoutComments(text)) }

    mutating func replace(_ value: JSONValue, with json: String) { text.replaceSubrange(value.range, with: json.utf8) }

    /// Adds an item to an array, or a member to an object: on its own line if the closing bracket starts one.
    mutating func append(_ json: String, to container: JSONValue) {
        let bracket = container.range.upperBound - 1
        let last = container.items?.last ?? container.members?.last?.value
        let needsComma = last.map { comma(in: $0.range.upperBound..<bracket, of: container) == nil } ?? false
        if let start = startOfLine(before: bracket) {
            let lineEnd = text[..<start].suffix(2).elementsEqual("\r\n".utf8) ? "\r\n" : "\n"
            text.insert(contentsOf: text[start..<bracket] + Array("  \(json)\(lineEnd)".utf8), at: start)
        } else {
            text.insert(contentsOf: json.utf8, at: bracket)
        }
        if needsComma, let last { text.insert(UInt8(ascii: ","), at: last.range.upperBound) }
    }

    /// Also removes one comma, and the item's line if nothing else is on it.
    mutating func remove(itemAt index: Int, from array: JSONValue) {
        guard let items = array.items else { return }
        let item = items[index].range
        let end = index + 1 < items.count ? items[index + 1].range.lowerBound : array.range.upperBound - 1
        let after = comma(in: item.upperBound..<end, of: array)
        let before = after == nil && index > 0 ? comma(in: items[index - 1].range.upperBound..<item.lowerBound, of: array) : nil
        if let after { text.remove(at: after) }
        text.removeSubrange(item)
        if let start = startOfLine(before: item.lowerBound), let end = text[start...].firstIndex(of: Self.newline),
            text[start..<end].allSatisfy({ $0 <= 0x20 })
        {
            text.removeSubrange(start...end)
        }
        if let before { text.remove(at: before) }
    }

    /// The start of the line, if it has only white space before this offset.
    private func startOfLine(before offset: Int) -> Int? {
        text[..<offset].lastIndex { $0 > 0x20 || $0 == Self.newline }.flatMap { text[$0] == Self.newline ? $0 + 1 : nil }
    }

    /// The first comma that is not in a comment. The closing bracket is left out, since a comma before it would be blanked.
    private func comma(in range: Range<Int>, of container: JSONValue) -> Int? {
        JSONReader.withoutComments(Array(text[..<(container.range.upperBound - 1)]))[range].firstIndex(of: UInt8(ascii: ","))
    }
}
