import WireFormat

/// A body with one long array. Only the few keys around the array become a tree; its items are left as text.
struct Envelope: Sendable {
    private let schema: Schema
    private let keys: Vocabulary
    private let list: Int
    private let count: ClosedRange<Int>

    /// `fields`: the other keys.
    init(_ fields: [Schema.Field], around name: String, count: ClosedRange<Int>) {
        schema = .object(fields + [.required(name, .json(bytes: .max))])
        keys = Vocabulary(fields.map(\.name) + [name])
        list = fields.count
        self.count = count
    }

    /// The other keys, checked, and where the items are. Throws at anything that is wrong or rare, like the direct reader.
    func open(_ text: [UInt8], limits: GatewayLimits) throws -> (rest: RequestJSON, items: [Range<Int>]) {
        var items: [Range<Int>] = []
        _ = try JSONCursor.read(text) { cursor in
            try cursor.object(keys) { cursor, index in
                if index == list { items = try cursor.array(count) { try $0.skip() } } else { _ = try cursor.skip() }
            }
        }
        var rest = text
        if let first = items.first, let last = items.last { rest = Array(text[..<first.lowerBound]) + text[last.upperBound...] }
        return (try RequestJSON(rest, limits: limits).checked(by: schema), items)
    }
}
