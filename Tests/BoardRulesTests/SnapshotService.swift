import Consensus
import BoardState
import NodeEngine
import Primitives
import Testing

/// The applied state of a node, to which tests apply blocks of random commands.
struct SnapshotService {
    var state: AppliedState

    init(format: DataFormat = .newest, limits: BoardLimits = RandomCommandTests.limits, rememberedEvents: Int = 300) {
        state = AppliedState(limits: limits, rememberedEvents: rememberedEvents)
        raise(to: format)
    }

    mutating func raise(to format: DataFormat) {
        guard format > state.machine.format else { return }
        var configuration = Configuration(voters: [NodeID(1)])
        configuration.format = format
        state.configure(configuration)
    }

    /// Applies a block and returns its outcomes and events.
    mutating func apply(_ calls: [SessionCommand], at time: Int64) -> (outcomes: [Outcome], events: [JobEvent]) {
        let entry = Entry(
            kind: .commands, term: 1, index: state.index + 1, time: UInt64(time), firstCommand: 0,
            commandCount: UInt32(calls.count), parent: .zero, digest: .zero, block: [])
        var outcomes: [Outcome] = []
        let events = state.apply(entry, count: calls.count, call: { calls[$0] }) { _, outcome in outcomes.append(outcome) }
        return (outcomes, events)
    }

    var bytes: [UInt8] { Self.bytes(state) }

    static func bytes(_ state: AppliedState) -> [UInt8] {
        var all: [UInt8] = []
        SnapshotEncoder.encode(state) { all += $0 }
        return all
    }

    /// Decodes the bytes in pieces of random length.
    static func read(
        _ bytes: [UInt8], limits: BoardLimits = RandomCommandTests.limits, rememberedEvents: Int = 300,
        cut random: inout SeededRandom, longest: Int = 1 << 14
    ) throws -> AppliedState {
        var decoder = SnapshotDecoder(limits: limits, rememberedEvents: rememberedEvents)
        var offset = 0
        while offset < bytes.count {
            let next = min(bytes.count, offset + random.below(longest))
            try decoder.take(Array(bytes[offset..<next]))
            offset = next
        }
        return try decoder.finish()
    }

    /// Decodes all bytes at once.
    static func read(_ bytes: [UInt8]) throws -> AppliedState {
        var decoder = SnapshotDecoder(limits: RandomCommandTests.limits, rememberedEvents: 300)
        try decoder.take(bytes)
        return try decoder.finish()
    }
}

/// Makes blocks of random commands in several sessions, with details for some of the jobs.
struct BlockMaker {
    var maker: CommandMaker
    var time: Int64 = 1_000_000
    private var sent: [SessionCommand] = []
    private var sequences: [UInt64: UInt64] = [:]

    init(seed: UInt64) {
        maker = CommandMaker(seed: seed)
    }

    mutating func block(for machine: BoardMachine) throws -> [SessionCommand] {
        if maker.random.chance(60) { time += Int64(maker.random.below(900)) }
        var calls: [SessionCommand] = []
        try maker.look(at: machine)
        for _ in 0...maker.random.below(5) {
            let call = Self.withDetails(RandomCommandTests.call(&maker, sent, &sequences))
            sent.append(call)
            calls.append(call)
        }
        return calls
    }

    /// Makes later commands use the sessions that were opened.
    mutating func took(_ outcomes: [Outcome]) {
        for case .sessionOpened(let id) in outcomes where sequences[id] == nil { sequences[id] = 0 }
    }

    /// Derives the details from the job's id, so that repeated posts have the same content.
    private static func withDetails(_ call: SessionCommand) -> SessionCommand {
        guard case .post(let board, var jobs) = call.command else { return call }
        for offset in jobs.indices where jobs[offset].id.low % 3 > 0 {
            let letter = UInt8(ascii: "a") + UInt8(jobs[offset].id.low % 26)
            let text = [UInt8](repeating: letter, count: Int(jobs[offset].id.low % 50))
            jobs[offset].details = [UInt8(ascii: "\"")] + text + [UInt8(ascii: "\"")]
        }
        var call = call
        call.command = .post(board: board, jobs: jobs)
        return call
    }
}

extension BoardFixture {
    /// The fingerprint of the machine that is restored from this one's parts, after those of one kind were changed.
    func rebuilt<Item>(picking pick: (SavedPart) -> Item?, as part: (Item) -> SavedPart, _ change: (inout [Item]) -> Void) throws
        -> UInt64
    {
        var parts: [SavedPart] = []
        machine.save { parts.append($0) }
        var items = parts.compactMap(pick)
        let start = parts.prefix { pick($0) == nil }.count
        parts.removeSubrange(start..<start + items.count)
        change(&items)
        parts.insert(contentsOf: items.map(part), at: start)
        var restorer = try BoardRestorer(limits: BoardLimits(), counters: machine.savedCounters, format: machine.format)
        for part in parts { try restorer.add(part) }
        return Fingerprint.of(try restorer.finish())
    }
}
