import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage

/// The event journal of a simulated node. It has its own disk.
struct SimulatedJournal {
    /// Small enough that watches read old events from the journal, and enough for those that the journal can lack after a
    /// crash: the rest of a page.
    static let rememberedEvents = 300

    let disk = SimulatedDisk()
    let isKept: Bool
    /// Nil while the node is down.
    private(set) var service: JournalService?
    var random: SplitMix64

    init(isKept: Bool, seed: UInt64, node: NodeID) {
        self.isKept = isKept
        random = SplitMix64(seed: seed, for: "journal \(node)")
    }

    /// The process starts.
    mutating func open() throws {
        guard isKept else { return }
        disk.kill()
        // Files of two pages, so that a run has several.
        var options = JournalOptions(maxBytes: 1 << 24)
        options.mostSegmentBytes = 8 << 10
        service = try JournalService(on: disk, cluster: "simulated", options: options, finished: options)
    }

    /// The process ends. If power fails too, writes are lost: none of them was synced.
    mutating func close(withPower: Bool) {
        service = nil
        if withPower { disk.crash(using: &random) } else { disk.kill() }
    }

    func sync() throws { try disk.sync(journalFiles: service?.takeUnsynced() ?? []) }

    /// Whether it has all events since the first one.
    var isWhole: Bool { service?.oldest == 1 }
}

/// A task of a node's journal.
enum JournalTask {
    /// Tell the engine how far the journal reaches back.
    case tell
    case read(UInt64, JournalQuestion)
    case report(JournalReport)
}
