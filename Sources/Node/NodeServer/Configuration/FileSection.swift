import BoardRules
import WireFormat

/// One JSON object of a cluster file or an access file. Keys are removed as they are read, so that `refuseOthers` can report
/// unknown ones.
struct FileSection {
    private let title: String
    private var rest: [(name: String, value: JSONValue)]

    init(_ value: JSONValue, name: String) throws(ConfigurationError) {
        guard let members = value.members else { throw ConfigurationError("\(name) must be an object") }
        title = name
        rest = members.map { ($0.name, $0.value) }
        var names: Set<String> = []
        for member in rest {
            guard names.insert(member.name).inserted else {
                throw ConfigurationError("duplicate key \"\(member.name)\" in \(title)")
            }
        }
    }

    mutating func take(_ key: String) -> JSONValue? {
        guard let offset = rest.firstIndex(where: { $0.name == key }) else { return nil }
        return rest.remove(at: offset).value
    }

    mutating func optionalText(_ key: String) throws(ConfigurationError) -> String? {
        guard let value = take(key) else { return nil }
        guard let text = value.string, !text.isEmpty else {
            throw ConfigurationError("\"\(key)\" in \(title) must be a non-empty string")
        }
        return text
    }

    mutating func name(_ key: String) throws(ConfigurationError) -> String {
        guard let text = try optionalText(key) else { throw ConfigurationError("\"\(key)\" is missing in \(title)") }
        guard text.utf8.count <= 255 else { throw ConfigurationError("\"\(key)\" in \(title) must be at most 255 bytes") }
        return text
    }

    mutating func texts(_ key: String) throws(ConfigurationError) -> [String] {
        guard let value = take(key) else { return [] }
        guard let texts = value.items?.map(\.string), !texts.contains(where: { $0?.isEmpty ?? true }) else {
            throw ConfigurationError("\"\(key)\" in \(title) must be an array of strings")
        }
        return texts.compactMap { $0 }
    }

    mutating func optionalBool(_ key: String) throws(ConfigurationError) -> Bool? {
        guard let value = take(key) else { return nil }
        if let flag = value.string.flatMap(Spelling.flag) { return flag }
        guard case .bool(let bool) = value.content else {
            throw ConfigurationError("\"\(key)\" in \(title) must be true or false")
        }
        return bool
    }

    mutating func number(
        _ key: String, in range: ClosedRange<UInt64>, otherwise: UInt64? = nil
    ) throws(ConfigurationError) -> UInt64 {
        guard let value = take(key) else {
            if let otherwise { return otherwise }
            throw ConfigurationError("\"\(key)\" is missing in \(title)")
        }
        guard let number = value.unsigned ?? value.string.flatMap(Spelling.wholeNumber), range.contains(number) else {
            throw ConfigurationError(
                "\"\(key)\" in \(title) must be a whole number from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    /// Whether the key is there, and has not been read.
    func has(_ key: String) -> Bool { rest.contains { $0.name == key } }

    mutating func port(_ key: String, isOptional: Bool = false) throws(ConfigurationError) -> Int? {
        if isOptional, !has(key) { return nil }
        return Int(try number(key, in: 1...65_535))
    }

    func refuseOthers() throws(ConfigurationError) {
        if let other = rest.first { throw ConfigurationError("unknown key \"\(other.name)\" in \(title)") }
    }
}
