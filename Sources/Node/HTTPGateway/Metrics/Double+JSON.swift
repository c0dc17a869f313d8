package import WireFormat

/// A sample of a metric: with two digits after the point, or null if it is not finite.
extension Double: JSONWritable {
    package static var jsonSchema: Schema { .json(bytes: 64) }

    package func writeJSON(to writer: inout JSONWriter) {
        guard isFinite else { return writer.null() }
        let rounded = (self * 100).rounded() / 100
        writer.raw(Array((Int64(exactly: rounded).map { "\($0)" } ?? "\(rounded)").utf8))
    }
}
