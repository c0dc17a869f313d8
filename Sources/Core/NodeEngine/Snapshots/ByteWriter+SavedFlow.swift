import BoardState
import WireFormat

private enum SavedFlowTag: UInt8 {
    case group = 1
    case clock = 2
    case schedule = 3
    case work = 4
    case boardWork = 5
    case result = 6
}

extension ByteWriter {
    mutating func saved(_ part: SavedFlow) {
        switch part {
        case .group(let board, let name, let serial, let turns, let pace):
            begin(.group, on: board)
            string(name)
            varint(serial)
            passes(turns)
            for index in 0..<GroupPace.maxRates { signedVarint(pace.paidAt[index]) }
            varint(flag(pace.isBlocked, 0) | flag(pace.due != nil, 1))
            if let due = pace.due { signedVarint(due) }
        case .clock(let board, let clock):
            begin(.clock, on: board)
            passes(clock.now)
            passes(clock.ungrouped)
        case .schedule(let board, let status):
            begin(.schedule, on: board)
            scheduleStatus(status)
        case .work(let board, let work):
            if let board { begin(.boardWork, on: board) } else { u8(SavedFlowTag.work.rawValue) }
            varint(work.source.rawValue)
            u8(work.kind.rawValue)
            varint(work.cursor)
            guard board != nil else { return }
            varint(work.end)
            string(work.name)
            bool(work.revives)
        case .result(let result):
            u8(SavedFlowTag.result.rawValue)
            saved(result)
        }
    }

    private mutating func begin(_ tag: SavedFlowTag, on board: UInt32) {
        u8(tag.rawValue)
        varint(UInt64(board))
    }

    private mutating func passes(_ passes: SIMD8<UInt64>) {
        for priority in JobPriority.allCases { varint(passes[Int(priority.rawValue)]) }
    }
}

extension ByteReader {
    mutating func savedFlow() throws(WireError) -> SavedFlow {
        switch try tag("part of groups or schedules") as SavedFlowTag {
        case .group:
            let board = try varint32()
            let name = try string()
            let serial = try varint()
            let turns = try passes()
            var pace = GroupPace()
            for index in 0..<GroupPace.maxRates { pace.paidAt[index] = try signedVarint() }
            let flags = try flags(known: 0b11)
            pace.isBlocked = flags.has(0)
            pace.due = try flags.has(1) ? signedVarint() : nil
            return .group(board: board, name: name, serial: serial, passes: turns, pace)
        case .clock:
            let board = try varint32()
            var clock = GroupClock()
            clock.now = try passes()
            clock.ungrouped = try passes()
            return .clock(board: board, clock)
        case .schedule: return .schedule(board: try varint32(), try scheduleStatus())
        case .work:
            let work = try work()
            guard [.complete, .check, .revive].contains(work.kind) else { throw WireError("deferred work without its board") }
            return .work(board: nil, work)
        case .boardWork:
            let board = try varint32()
            var work = try work()
            work.end = try varint()
            work.name = try string()
            work.revives = try bool()
            return .work(board: board, work)
        case .result: return .result(try savedResult())
        }
    }

    private mutating func work() throws(WireError) -> DeferredWork {
        var work = DeferredWork(DependencySource(rawValue: try varint()), try tag("kind of deferred work"))
        work.cursor = try varint()
        return work
    }

    private mutating func passes() throws(WireError) -> SIMD8<UInt64> {
        var passes = SIMD8<UInt64>()
        for priority in JobPriority.allCases { passes[Int(priority.rawValue)] = try varint() }
        return passes
    }
}
