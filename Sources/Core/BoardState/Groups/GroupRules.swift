/// The policies of one board, without its shared limits. Finding or changing one takes about as long however many there are.
struct GroupRules: Sendable {
    private struct Entry: Sendable, Comparable {
        let pattern: String
        /// Nil in an entry that is only searched for.
        var rule: Group.Rule?

        static func < (left: Entry, right: Entry) -> Bool {
            left.pattern.withBytes(and: right.pattern) { $0.lexicographicallyPrecedes($1) }
        }

        static func == (left: Entry, right: Entry) -> Bool { left.pattern.hasSameBytes(as: right.pattern) }
    }

    private var entries = SortedPages<Entry>()
    /// By the length of a prefix, how many patterns have one.
    private var prefixes: [Int32] = []

    init(_ rules: [GroupRule] = []) {
        for rule in rules { self[rule.pattern] = rule.policy }
    }

    var count: Int { entries.count }
    var isEmpty: Bool { entries.isEmpty }
    /// By the bytes of their patterns.
    var all: [GroupRule] { entries.elements().compactMap(\.rule?.value) }

    subscript(pattern: String) -> GroupPolicy? {
        get { find(pattern)?.value.policy }
        set {
            let wasThere = entries.removeIfPresent(Entry(pattern: pattern))
            let rule = newValue.map { Group.Rule(GroupRule(pattern: pattern, policy: $0)) }
            if let rule { entries.insert(Entry(pattern: pattern, rule: rule)) }
            guard let length = GroupRule.prefix(of: pattern)?.utf8.count else { return }
            if length >= prefixes.count { prefixes += repeatElement(0, count: length + 1 - prefixes.count) }
            prefixes[length] += (newValue == nil ? 0 : 1) - (wasThere ? 1 : 0)
        }
    }

    /// The rule that a group follows: the one with its name, or else that with the longest prefix. For a pattern, it is the one
    /// that all its groups follow, unless they have a closer one.
    func rule(for name: String) -> Group.Rule? { find(name) ?? rule(around: name) }

    /// The same, as if there were no rule with exactly this name or pattern.
    func rule(around name: String) -> Group.Rule? {
        for length in (0..<min(name.utf8.count + 1, prefixes.count)).reversed() where prefixes[length] > 0 {
            let pattern = String(validating: Array(name.utf8.prefix(length)) + [UInt8(ascii: "*")], as: UTF8.self)
            if let pattern, !pattern.hasSameBytes(as: name), let rule = find(pattern) { return rule }
        }
        return nil
    }

    private func find(_ pattern: String) -> Group.Rule? {
        let wanted = Entry(pattern: pattern)
        return entries.element(before: entries.location(after: wanted)).flatMap { $0 == wanted ? $0.rule : nil }
    }
}
