import WireFormat

extension JSONWriter {
    /// A page of a list, with the number after which the next one begins.
    mutating func page<Item>(
        _ name: String, _ items: [Item], next: UInt64?, _ write: (inout JSONWriter, Item) -> Void
    ) {
        beginObject()
        key(name)
        beginArray()
        for item in items { write(&self, item) }
        endArray()
        field("cursor", next.map { "\($0)" })
        endObject()
    }

    /// With two digits after the point, or as null.
    mutating func number(_ value: Double?) {
        guard let value, value.isFinite else { return null() }
        let rounded = (value * 100).rounded() / 100
        raw(Array((Int64(exactly: rounded).map { "\($0)" } ?? "\(rounded)").utf8))
    }
}
