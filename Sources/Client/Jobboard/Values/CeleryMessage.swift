import BoardRules
import WireFormat

/// Details as the Celery transport writes them. A search of the JSON alone would miss the task's arguments.
enum CeleryMessage {
    /// Whether the arguments are pickled, compressed or in another binary form.
    static func isOpaque(_ details: [UInt8]) -> Bool {
        let ending = #""body_encoding":"base64"}"#.utf8
        return details.starts(with: #"{"kombu_zlib":"#.utf8) || details.suffix(ending.count).elementsEqual(ending)
    }

    /// The details with their body as JSON rather than as a string, in which quotes and letters like é stay escaped.
    /// Nil if there is no such body, or it has no escapes of its own.
    static func unwrapped(_ details: [UInt8]) -> [UInt8]? {
        guard details.starts(with: #"{"body":"["#.utf8) || details.starts(with: #"{"body":"{"#.utf8) else { return nil }
        let message = try? JSONReader.read(details, most: 16, opaque: ["headers", "properties"])
        guard let body = message?.members?.first?.value, let text = body.string else { return nil }
        guard text.utf8.contains(UInt8(ascii: "\\")) else { return nil }
        var unwrapped = details
        unwrapped.replaceSubrange(body.range, with: text.utf8)
        return unwrapped
    }
}
