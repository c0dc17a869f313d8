import Consensus
import DiskSimulation
import EventLog
import Testing

/// Random values from a seed, so that a failure can be reproduced.
struct SeededRandom: RandomNumberGenerator {
    private var source: SplitMix64

    init(_ seed: UInt64) { source = SplitMix64(seed: seed) }

    mutating func next() -> UInt64 { source.next() }
    mutating func below(_ count: Int) -> Int { Int(next() % UInt64(count)) }
    mutating func bytes(_ count: Int) -> [UInt8] { (0..<count).map { _ in UInt8(truncatingIfNeeded: next()) } }
    /// Text that LZ4 can compress.
    mutating func text(_ count: Int) -> [UInt8] { (0..<count).map { _ in UInt8(97 + below(3)) } }
}

let me = LogIdentity(cluster: "test", node: 1)
let tag = BlockCodec.clusterTag("test")
let small = EventLogOptions(segmentBytes: 16 << 10)

func entry(after last: EntrySummary, term: Term = 1, payload: [UInt8]) -> Entry {
    let draft = EntryDraft(
        kind: .commands, term: term, index: last.index + 1, time: last.time + 7, firstCommand: last.nextCommand, commandCount: 2,
        parent: last.digest, payload: payload)
    return BlockCodec.seal(draft, cluster: tag)
}

/// Consecutive entries with different payloads.
func chain(after start: EntrySummary = .beforeFirst, _ count: Int, term: Term = 1, bytes: Int = 20) -> [Entry] {
    var last = start
    return (0..<count).map { slot in
        let next = entry(after: last, term: term, payload: [UInt8](repeating: UInt8(truncatingIfNeeded: slot + 1), count: bytes))
        last = next.summary
        return next
    }
}

func write(_ entries: [Entry] = [], state: HardState? = nil, from: LogIndex? = nil, commit: LogIndex = 0) -> LogWrite {
    LogWrite(number: 1, hardState: state, truncateFrom: from, entries: entries, commit: commit)
}

func open(_ disk: any Disk, options: EventLogOptions = small) throws(EventLogError) -> (EventLog, EventLog.Recovery) {
    try EventLog.open(on: disk, identity: me, options: options)
}

func code(_ body: () throws -> Void) -> EventLogError.Code? {
    do { try body() } catch { return (error as? EventLogError)?.code }
    return nil
}

func hex(_ bytes: some Sequence<UInt8>) -> String {
    bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
}

func bytes(hex: String) -> [UInt8] {
    let digits = hex.filter { !$0.isWhitespace }.map { UInt8($0.hexDigitValue!) }
    return stride(from: 0, to: digits.count, by: 2).map { digits[$0] << 4 | digits[$0 + 1] }
}

extension Disk {
    /// Overwrites a part of a file durably, bypassing the log.
    func overwrite(_ name: String, at offset: UInt64, _ bytes: [UInt8]) throws {
        let file = try open(name, create: false)
        defer { close(file) }
        try bytes.withUnsafeBytes { try write(file, at: offset, $0) }
        try sync(file)
    }
}

extension SimulatedDisk {
    /// Truncates a file to its first `count` bytes.
    func shorten(_ name: String, to count: Int) throws {
        let bytes = Array((contents(name) ?? [])[..<count])
        try remove(name)
        close(try open(name, create: true))
        try overwrite(name, at: 0, bytes)
        try syncFolder()
    }

    func wipe(_ name: String) throws {
        try overwrite(name, at: 0, [UInt8](repeating: 0, count: contents(name)?.count ?? 0))
    }
}

/// Repairs all missing entries with blocks from `entries`, as a node does with blocks from its peers.
func heal(_ log: EventLog, from entries: [Entry]) throws {
    var rounds = 0
    while let missing = log.missing {
        rounds += 1
        let found = missing.wanted.compactMap { wanted in entries.first { $0.digest == wanted.digest } }
        try #require(!found.isEmpty && rounds <= entries.count, "no entry matches \(missing.wanted)")
        try #require(try !log.repair(with: found).isEmpty)
    }
}
