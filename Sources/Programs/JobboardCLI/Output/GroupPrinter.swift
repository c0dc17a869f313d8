import BoardRules
import CommandSupport
import WireFormat

/// Prints groups and their policies in the chosen format.
enum GroupPrinter {
    static func print(_ groups: [GroupStatus], _ format: OutputFormat) throws(CommandFailure) {
        let columns: [TextTable.Column] = [
            .init("GROUP", .left, .cut), .init("UNCLAIMED", .right), .init("READY", .right, .optional), .init("CLAIMED", .right),
            .init("COMPLETE", .right, .optional), .init("TRASHED", .right, .optional), .init("LIMITED"),
            .init("POLICY", .left, .cut),
        ]
        try RowPrinter.print(groups, format, columns: columns, id: { $0.name }, json: { $0.write($1) }) { group in
            [group.name] + [group.unclaimed, group.ready, group.claimed, group.complete, group.trashed].map(String.init)
                + [group.limitedBy?.rawValue ?? "-", group.rule?.pattern ?? "-"]
        }
    }

    static func print(_ rules: [GroupRule], _ format: OutputFormat) throws(CommandFailure) {
        let columns: [TextTable.Column] = [
            .init("PATTERN", .left, .cut), .init("RUNNING", .right), .init("RATE", .left, .cut), .init("WEIGHT", .right),
            .init("ORDER"), .init("MAX JOBS", .right), .init("TOGETHER"),
        ]
        try RowPrinter.print(rules, format, columns: columns, id: { $0.pattern }, json: { $0.write($1) }) {
            fields(of: $0).map { $0.value ?? "-" }
        }
    }

    static func print(_ rule: GroupRule, _ format: OutputFormat) throws(CommandFailure) {
        try RowPrinter.printOne(fields(of: rule), format, id: rule.pattern) { $0.write(rule) }
    }

    static func print(_ group: GroupStatus, _ format: OutputFormat) throws(CommandFailure) {
        let until = group.limitedUntil.map { " until \(RFC3339.text($0))" } ?? ""
        let own: RowPrinter.Card = [
            ("group", group.name), ("unclaimed", "\(group.unclaimed), \(group.ready) ready"), ("claimed", "\(group.claimed)"),
            ("complete", "\(group.complete)"), ("trashed", "\(group.trashed)"),
            ("limited by", group.limitedBy.map { $0.rawValue + until }), ("pause reason", group.pauseReason),
        ]
        try RowPrinter.printOne(own + (group.rule.map(fields) ?? [("policy", "none")]), format, id: group.name) {
            $0.write(group)
        }
    }

    private static func fields(of rule: GroupRule) -> RowPrinter.Card {
        let policy = rule.policy
        let rates = policy.rates.map { "\($0)" + ($0.burst.map { " burst \($0)" } ?? "") }
        return [
            ("policy", rule.pattern), ("running", policy.running.map(String.init)),
            ("rate", rates.isEmpty ? nil : rates.joined(separator: ", ")), ("weight", policy.weight.map(String.init)),
            ("order", policy.order?.name), ("max jobs", policy.maxJobs.map(String.init)),
            ("together", policy.together ? "yes" : nil),
        ]
    }
}
