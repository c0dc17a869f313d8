/// A group with its counters and the policy that applies to it.
public struct GroupStatus: Sendable, Equatable {
    /// The group's name.
    public let name: String
    /// Nil if no pattern matches the group.
    public let rule: GroupRule?
    /// The number of jobs on the board that are not claimed.
    public package(set) var unclaimed = 0
    /// How many of them wait neither for a time nor for a dependency.
    public package(set) var ready = 0
    /// The number of claimed jobs.
    public package(set) var claimed = 0
    /// The number of jobs in the trash.
    public package(set) var trashed = 0
    /// How many of its jobs have succeeded. It counts from format 7 on, and restarts if the board forgets an empty group.
    public package(set) var complete = 0
    /// Why the group can't start a job now: `group_paused`, `group_limit`, `group_rate`, `shared_limit`, `shared_rate` or
    /// `group_order`. Nil if nothing stops it.
    public package(set) var limitedBy: WaitReason.Kind?
    /// For a rate or a pause: when that ends.
    public package(set) var limitedUntil: JobTimestamp?
    /// Why the group is paused, if it is.
    public package(set) var pauseReason: String?

    package init(name: String, rule: GroupRule?) {
        self.name = name
        self.rule = rule
    }
}

/// The policies of a board, and a page of its groups.
public struct GroupsPage: Sendable, Equatable {
    /// All policies of the board by pattern, and then its shared limits. Of more than 64, only those with the pattern that was
    /// asked for.
    public let rules: [GroupRule]
    /// How many policies and shared limits the board has.
    public let ruleCount: Int
    /// By name. A group exists while it is paused, or has jobs on the board or in the trash.
    public let groups: [GroupStatus]
    /// Where the next page starts; nil at the end.
    public let cursor: String?

    package init(rules: [GroupRule], ruleCount: Int? = nil, groups: [GroupStatus], cursor: String?) {
        self.rules = rules
        self.ruleCount = ruleCount ?? rules.count
        self.groups = groups
        self.cursor = cursor
    }
}
