import CommandSupport
import Foundation
import BoardRules
import ProcessHarness

/// Replays the logs of all nodes and compares them with each other and with the events that watchers got.
///
/// If a log begins after a snapshot, the other logs and the watchers cover the events before it.
struct ChaosLogs {
    private(set) var facts = LoggedFacts()
    /// One line per node, for the report.
    private(set) var lines: [String] = []
    /// How often nodes logged that they took or installed a snapshot.
    private(set) var snapshotsTaken = 0
    private(set) var snapshotsFetched = 0

    /// - Parameters:
    /// - commit: all nodes have applied the log up to this entry.
    /// - position: the position of the last event in it.
    init(_ harness: ChaosHarness, _ ledger: EventLedger, _ notes: ChaosNotes, through commit: UInt64, _ position: UInt64) throws {
        var entries: [UInt64: UInt64] = [:]
        for node in harness.voters {
            let log = try LogReplay(folder: harness.dataFolder(ofNode: node))
            let summary = try log.replay(through: commit) { entry, events in
                for event in events {
                    ledger.note(event, from: "the log of node \(node)")
                    let known = entries.updateValue(entry, forKey: event.position) ?? entry
                    if known != entry {
                        notes.find("the log of node \(node) has event \(event.position) in entry \(entry), not \(known)")
                    }
                }
            }
            if let damage = summary.damage { notes.find("the log of node \(node) is damaged: \(damage)") }
            let last = summary.startPosition + summary.events
            if last != position { notes.find("the log of node \(node) ends with event \(last), not \(position)") }
            lines += summary.lines
        }
        for machine in harness.machines { countSnapshots(in: harness.cluster.log(of: machine)) }
        for event in ledger.events { facts.add(event, entry: entries[event.position]) }
        if ledger.events.last?.position ?? 0 != position { notes.find("no watcher received the last event, \(position)") }
    }

    private mutating func countSnapshots(in file: String) {
        let text = FileManager.default.contents(atPath: file) ?? Data()
        for line in text.split(separator: UInt8(ascii: "\n")) {
            if line.firstRange(of: Data("snapshot taken".utf8)) != nil { snapshotsTaken += 1 }
            if line.firstRange(of: Data("installed a fetched snapshot".utf8)) != nil { snapshotsFetched += 1 }
        }
    }
}
