/// One event in an exhaustive search. Nodes and messages are given by their offsets to keep the value small, since the search
/// stores a move for each world.
enum SearchMove: Equatable, Sendable {
    case deliver(UInt8)
    /// Deliver the message and keep it in flight.
    case repeated(UInt8)
    case lose(UInt8)
    /// The disk reports this many of its oldest writes as durable.
    case complete(UInt8, writes: UInt8)
    /// Time passes until the node's timeout expires.
    case timeOut(UInt8)
    /// A leader's next heartbeat is due.
    case beat(UInt8)
    /// A follower asks the leader again for a read index.
    case askAgain(UInt8)
    /// The first node learns that its connection to the second broke.
    case cut(UInt8, UInt8)
    case propose(UInt8)
    case read(UInt8)
    /// The client sends its payload, addressed to the term that the node leads.
    case sendCopy(UInt8)
    /// A copy of the client's payload arrives.
    case takeCopy(UInt8, SearchClient.Answer)
    /// The process restarts. This many of the writes that were not yet durable survive.
    case crash(UInt8, surviving: UInt8)
    /// The process restarts, and its disk keeps only this many of the oldest entries and no vote.
    case forget(UInt8, keeping: UInt8)
    /// The first node is being repaired, and the second one reports its log end to it.
    case hear(UInt8, from: UInt8)
    /// Two nodes exchange messages until neither has any for the other.
    case talk(UInt8, UInt8)
    /// The leader takes the next step of a change of members.
    case change(UInt8)
    /// An operator cancels the change at this leader.
    case cancel(UInt8)
    /// The change proceeds without faults until this entry of it, from 1 to 4, is in flight.
    case begin(entry: UInt8)
    /// A repaired node rejoins.
    case comeBack(UInt8)
}
