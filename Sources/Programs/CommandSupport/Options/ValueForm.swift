import BoardRules
import WireFormat

/// How the values of options are written, for usage errors: the parser only says what kind of value it has refused.
enum ValueForm {
    private static let uuid = "a uuid, such as 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42"
    private static let number = "a whole number, such as 1500"
    private static let time = "2026-03-01T09:30:00Z"
    private static let node = "a node's id, such as 2"

    /// By the name that help gives to the value.
    private static let forms = [
        "duration": Spelling.durationForms,
        "id": uuid, "uuid": uuid, "UUID:NAME": "a uuid, a colon and a name",
        "number": number, "index": number, "bytes": number, "port": "a number up to 65535",
        "id|auto": "a node's id, or auto", "node": node, "old": node, "new": node,
        "size": "a number of bytes, or a size such as 500KB or 20MiB",
        "position|time": "an event's position, or a time such as \(time)",
        "now|time": "now, or a time such as \(time)",
        "numbers": "whole numbers, such as 1,16,64",
        "when": "claimed, ended, a duration such as 1h, or a time such as \(time)",
    ]

    /// The form that the refused value should have had.
    static func hint(for refusal: ParserMessage.Refusal) -> String? {
        let name = refusal.valueName
        if name == "time" || name == "when" && refusal.value.contains("-") { return RFC3339.requirement(for: refusal.value) }
        return forms[name]
    }
}
