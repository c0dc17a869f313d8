import Consensus
import EventLog
import HeapModule
import NodeEngine

/// An event that the simulator has scheduled.
enum ScheduledEvent {
    case tick(node: Int)
    /// A turn without inputs, to continue work that the previous turn deferred.
    case deferredTurn(node: Int)
    /// A frame arrives. `stream` numbers the connection that carried it; a broken connection delivers nothing more.
    case arrival(to: Int, from: Int, bytes: [UInt8], channel: PeerChannel, stream: UInt64)
    /// A part of a large frame arrives.
    case flow(to: Int, from: Int, stream: UInt64)
    case syncDone(node: Int, incarnation: UInt64, sync: UInt64)
    case reportMissingBlocks(node: Int, incarnation: UInt64)
    case repairTick(node: Int, incarnation: UInt64)
    indirect case combine(node: Int, incarnation: UInt64, BlockCombination)
    indirect case snapshotWork(node: Int, incarnation: UInt64, SnapshotWork)
    indirect case archive(node: Int, incarnation: UInt64, ArchiveTask)
    case details(node: Int, incarnation: UInt64, SimulatedDetails.Lane)
    case reply(client: Int, number: UInt64, bytes: [UInt8])
    case request(to: Int, client: Int, number: UInt64, bytes: [UInt8], connection: UInt64)
    case clientTurn(Int)
    case heartbeatTurn(Int)
    case watchTurn(Int)
    case watchReply(watcher: Int, connection: UInt64, bytes: [UInt8])
    case readerTurn(Int)
    case hostileTurn
    case disconnect(node: Int, connection: UInt64)
    /// A running node's folder grows older.
    case growth(node: Int)
    /// Two nodes exchange their first frames.
    case greeting(Int, Int)
    case start(node: Int)
    case kill(node: Int)
    /// The disk has space again.
    case spaceRestored(node: Int)
    case restore(node: Int)
    case endScarcity(node: Int)
    case heal(link: Int)
    case healDatagrams(link: Int)
    case healStream(link: Int)
    /// All wall clocks, which were ahead, are corrected.
    case correctClocks
    case fault(Fault)
}
