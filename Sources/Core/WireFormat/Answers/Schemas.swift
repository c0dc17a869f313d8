package import BoardRules

/// The schemas of the values in requests and answers. Limits come from the board's rules.
package enum Schemas {
    package static let limits = BoardLimits()

    package static let board = Schema.pattern("^[A-Za-z0-9._-]{1,128}$", example: "default") { _ in
        "1 to 128 ASCII letters, digits, '.', '_' or '-'"
    } check: { name in
        guard (1...128).contains(name.utf8.count) else { return false }
        return name.utf8.allSatisfy { isLetterOrDigit($0) || $0 == 0x2e || $0 == 0x5f || $0 == 0x2d }
    }

    package static let uuid = Schema.pattern(
        "^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$", example: "0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21"
    ) { _ in
        "a UUID such as \"0192f0c1-2f7a-4c3e-9d7b-5a1e0b6c4d21\""
    } check: {
        JobID(parsing: $0) != nil
    }

    package static let moment = Schema.pattern(
        "^[0-9]{4}-[0-9]{2}-[0-9]{2}[Tt][0-9]{2}:[0-9]{2}:[0-9]{2}(\\.[0-9]+)?([Zz]|[+-][0-9]{2}:[0-9]{2})$",
        example: "2026-03-01T12:00:00.250Z", rule: { RFC3339.requirement(for: $0) }, check: { RFC3339.parse($0) != nil })

    package static let name = Schema.text(bytes: 1...limits.nameBytes)
    package static let anyText = Schema.free(bytes: 16 << 20)
    package static let anyNumber = Schema.number(0...largestNumber)
    package static let state = Schema.word(JobState.allCases.map(\.name))
    package static let priority = Schema.word(JobPriority.allCases.map(\.name))
    package static let eventKind = Schema.word(JobEvent.Kind.allCases.map(\.name))
    package static let json = Schema.json(bytes: limits.jsonBytes)
    package static let retryOrder = Schema.word(BoardSettings.RetryOrder.allCases.map(\.name))
    package static let bulkAction = Schema.word(BulkAction.plain.map(\.name) + ["set"])
    package static let filterOfAll = Schema.text(bytes: 0...limits.filterBytes)
    package static let ttl = Schema.number(
        UInt64(limits.owningTTLMilliseconds.lowerBound)...UInt64(limits.owningTTLMilliseconds.upperBound))

    package static let tag = Schema.pattern("^[A-Za-z0-9._:=/-]{1,64}$", example: "customer:7") { _ in
        "1 to \(limits.tagBytes) ASCII letters, digits, '.', '_', ':', '=', '/' or '-'"
    } check: { tag in
        (1...limits.tagBytes).contains(tag.utf8.count)
            && tag.utf8.allSatisfy { isLetterOrDigit($0) || [0x2d, 0x2e, 0x2f, 0x3a, 0x3d, 0x5f].contains($0) }
    }
    package static let tags = Schema.array(tag, count: 0...limits.tags)

    package static let group = Schema.text(bytes: 1...limits.groupBytes)
    package static let pattern = Schema.text(bytes: 1...limits.groupBytes + 1)
    package static let jobCount = Schema.number(0...UInt64(limits.jobs))
    package static let scheduleName = Schema.pattern("^[A-Za-z0-9_:-][A-Za-z0-9._:-]{0,127}$", example: "nightly") { _ in
        "1 to 128 ASCII letters, digits, '.', '_', ':' or '-', not starting with a dot"
    } check: {
        Schedule.isName($0)
    }
    package static let interval = Schema.number(1000...GroupPolicy.longestPeriod)

    private static func isLetterOrDigit(_ byte: UInt8) -> Bool {
        byte &- 0x30 < 10 || (byte | 0x20) &- 0x61 < 26
    }
}
