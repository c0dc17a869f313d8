extension JobFilter: CustomStringConvertible {
    /// The filter as a text, from which `init(_:)` makes the same filter. Equal filters have equal texts.
    public var description: String { terms.map(\.description).joined(separator: " ") }
}

extension JobFilter.Term: CustomStringConvertible {
    /// The condition as it is written in a filter, such as `failures>=3`.
    public var description: String {
        let value =
            switch self {
            case .details(let condition): condition.infix + Self.quotedIfNecessary(condition.text)
            case .state(let states): JobState.allCases.filter(states.contains).map(\.name).joined(separator: ",")
            case .priority(let priorities): JobPriority.allCases.filter(priorities.contains).map(\.name).joined(separator: ",")
            case .failures(let number), .claims(let number), .position(let number): String(number)
            case .age(let time), .running(let time), .posted(let time), .finished(let time), .finishedAgo(let time):
                FilterAge.text(of: time)
            case .board(let text), .name(let text), .namePrefix(let text), .owner(let text), .tag(let text), .failure(let text),
                .key(let text), .group(let text), .schedule(let text), .waitsFor(let text):
                Self.quotedIfNecessary(text)
            }
        return field.symbol + value
    }

    private static func quotedIfNecessary(_ text: String) -> String {
        let scalars = text.unicodeScalars
        let isPlain = scalars.first.map { !FilterParser.isOperator($0) && $0 != "\"" } ?? false
        guard !isPlain || scalars.contains(where: FilterParser.isBlank) else { return text }
        let escaped: String = scalars.map { $0 == "\"" || $0 == "\\" ? "\\\($0)" : String($0) }.joined()
        return "\"\(escaped)\""
    }
}

extension JobFilter.Field {
    /// The beginning of each condition about it: the field's name and an operator.
    package var symbol: String {
        switch self {
        case .state: "state="
        case .board: "board="
        case .name: "name="
        case .namePrefix: "name^="
        case .owner: "owner="
        case .tag: "tag="
        case .priority: "priority="
        case .failures: "failures>="
        case .claims: "claims>="
        case .age: "age>="
        case .running: "running>="
        case .posted: "age<"
        case .finished: "finished<"
        case .finishedAgo: "finished>="
        case .position: "position<="
        case .failure: "failure~"
        case .details: "details"
        case .key: "key="
        case .group: "group="
        case .schedule: "schedule="
        case .waitsFor: "waits_for="
        }
    }
}

/// Ages in filters: a whole number and a unit, such as `90s` or `7d`.
package enum FilterAge {
    /// The largest unit first.
    private static let units: [(name: String, milliseconds: UInt64)] = [
        ("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1000), ("ms", 1),
    ]

    package static func text(of milliseconds: UInt64) -> String {
        let unit = units.first { milliseconds.isMultiple(of: $0.milliseconds) && milliseconds > 0 } ?? ("s", 1000)
        return String(milliseconds / unit.milliseconds) + unit.name
    }
}
