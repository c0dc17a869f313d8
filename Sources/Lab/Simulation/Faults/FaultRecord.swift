import Consensus

/// The faults of a run so far, and what has to be known about them later.
struct FaultRecord {
    /// In order. A fault's offset is its number.
    private(set) var schedule: [ScheduledFault] = []
    /// The numbers of faults to leave out.
    var leftOut: Set<Int> = []
    /// The original bytes of blocks that are corrupt on all disks.
    var sharedCorruption: [Digest: [UInt8]] = [:]
    /// The time at which all wall clocks, which were ahead, were corrected.
    var correctedAt: UInt64?
    /// The newest format that a node was offered by a peer in their last handshake, by link.
    var offers: [Int: DataFormat] = [:]
    /// The operator has seen that every founder's folder has format 2 or a later one.
    var mayChangeMembers = false
    /// The next answer to an exchange is lost with its leader, so that the retry goes to another.
    var killsLeaderAtNextExchange = false
    /// For each node in repair: the members when it began that have not yet told it where their logs end.
    var unheardMembers: [Int: [NodeID]] = [:]

    /// Adds a fault to the schedule. Returns false if it is to be left out.
    mutating func add(_ fault: ScheduledFault) -> Bool {
        schedule.append(fault)
        return !leftOut.contains(schedule.count - 1)
    }
}
