import WireFormat

/// A job's checkpoint, split into the results of steps and the handler's own value. The Python worker stores the same form.
///
/// Without steps, a checkpoint is that value itself. With steps it is `{"$steps": {NAME: RESULT}, "$checkpoint": VALUE}`.
/// All parts stay JSON text, so that a rewrite rounds no number.
struct StepEnvelope: Sendable {
    private struct Member: Sendable {
        let name: String
        let json: [UInt8]
    }

    private static let stepsKey = "$steps"
    private static let valueKey = "$checkpoint"
    private static let outcomeKey = "$outcome"
    private static let unstoredKey = "$unstored"

    /// The handler's own checkpoint; empty if there is none.
    var value: [UInt8] = []
    /// A `SavedOutcome`.
    var outcome: [UInt8]?
    private var steps: [Member] = []
    /// The steps that have run, but whose results could not be stored.
    private var unstored: [Member] = []
    /// What other workers have added to the envelope.
    private var others: [Member] = []

    /// - Parameter json: the stored checkpoint; empty if there is none.
    init(_ json: [UInt8]) {
        guard let members = Self.envelope(in: json) else {
            value = json
            return
        }
        for member in members {
            if member.name == Self.stepsKey {
                steps = Self.members(of: member.value, in: json)
            } else if member.name == Self.unstoredKey {
                unstored = Self.members(of: member.value, in: json)
            } else if member.name == Self.valueKey {
                value = Array(json[member.value.range])
            } else if member.name == Self.outcomeKey {
                outcome = Array(json[member.value.range])
            } else {
                others.append(Member(name: member.name, json: Array(json[member.value.range])))
            }
        }
    }

    /// The checkpoint to store; empty for none. A value that would be read as an envelope is wrapped in one.
    var json: [UInt8] {
        if steps.isEmpty, unstored.isEmpty, others.isEmpty, outcome == nil, Self.envelope(in: value) == nil { return value }
        var writer = JSONWriter()
        writer.beginObject()
        writer.key(Self.stepsKey)
        writer.beginObject()
        Self.write(steps, to: &writer)
        writer.endObject()
        if !value.isEmpty { Self.write([Member(name: Self.valueKey, json: value)], to: &writer) }
        if let outcome { Self.write([Member(name: Self.outcomeKey, json: outcome)], to: &writer) }
        if !unstored.isEmpty {
            writer.key(Self.unstoredKey)
            writer.beginObject()
            Self.write(unstored, to: &writer)
            writer.endObject()
        }
        Self.write(others, to: &writer)
        writer.endObject()
        return writer.bytes
    }

    var stepNames: [String] { (steps + unstored).map(\.name) }

    func result(of step: String) -> [UInt8]? {
        steps.last(where: { $0.name.utf8.elementsEqual(step.utf8) })?.json
    }

    mutating func removeSteps(where isRemoved: (String) -> Bool) {
        steps.removeAll { isRemoved($0.name) }
    }

    func isUnstored(_ step: String) -> Bool { unstored.contains { $0.name.utf8.elementsEqual(step.utf8) } }

    private static func members(of object: JSONValue, in json: [UInt8]) -> [Member] {
        let members: [JSONValue.Member] = object.members ?? []
        return members.map { Member(name: $0.name, json: Array(json[$0.value.range])) }
    }

    private static func write(_ members: [Member], to writer: inout JSONWriter) {
        for member in members {
            writer.key(member.name)
            writer.raw(member.json)
        }
    }

    /// The members of an object that has the key `$steps`; nil for any other text.
    private static func envelope(in json: [UInt8]) -> [JSONValue.Member]? {
        // The key has a dollar sign or an escape, so most plain checkpoints need no parsing.
        guard json.contains(UInt8(ascii: "$")) || json.contains(UInt8(ascii: "\\")) else { return nil }
        guard let whole = try? JSONReader.read(json, opaque: [valueKey, outcomeKey]), let members = whole.members else {
            return nil
        }
        return members.contains(where: { $0.name == stepsKey }) ? members : nil
    }
}
