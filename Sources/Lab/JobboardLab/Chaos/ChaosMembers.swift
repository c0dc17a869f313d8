/// Which machines of a run are members, and the id of the node on each. A pure value.
///
/// Ids can't be reused, but machines are: a spare one gets a new id each time it joins.
struct ChaosMembers: Sendable {
    /// Enough to grow to the next size.
    static let spares = 2

    /// The machines whose nodes vote.
    private(set) var voters: [Int]
    /// The ids of the machines in the cluster file.
    private(set) var ids: [Int: UInt64]
    /// Voters that are being removed. They may exit at any time.
    var leaving: Set<Int> = []
    private let machines: ClosedRange<Int>
    private var lastID: UInt64

    init(nodes: Int) {
        voters = Array(1...nodes)
        ids = Dictionary(uniqueKeysWithValues: voters.map { ($0, UInt64($0)) })
        machines = 1...nodes + Self.spares
        lastID = UInt64(nodes)
    }

    /// Gives new ids to spare machines, and returns those.
    mutating func enrol(_ count: Int) -> [Int] {
        let new = Array(machines.filter { ids[$0] == nil }.prefix(count))
        for machine in new {
            lastID += 1
            ids[machine] = lastID
        }
        return new
    }

    /// Called when a change is complete.
    mutating func complete(adding new: [Int]) {
        voters = voters.filter { !leaving.contains($0) } + new
        for machine in leaving { ids[machine] = nil }
        leaving = []
    }
}
