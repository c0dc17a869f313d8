/// The ready jobs of one group that have the same name and priority.
struct GroupQueue: Sendable {
    struct Key: Hashable, Sendable {
        let hashedName: HashedText
        let group: GroupIndex
        let priority: JobPriority

        var name: String { hashedName.text }
    }

    var jobs: NamedJobs?
    /// Those of them that have inherited the group.
    var inherited: NamedJobs?
    /// Its entry in `GroupTable.byName`, whose pass may be out of date: lower than the group's.
    var listing: GroupTurn?
}
