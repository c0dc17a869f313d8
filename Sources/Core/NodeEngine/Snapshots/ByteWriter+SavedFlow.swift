import BoardState
import WireFormat

private enum SavedFlowTag: UInt8 {
    case group = 1
    case clock = 2
    case schedule = 3
    case ending = 4
    case boardEnding = 5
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
            for index in 0..<GroupPace.mostRates { signedVarint(pace.paidAt[index]) }
            varint(flag(pace.isBlocked, 0) | flag(pace.due != nil, 1))
            if let due = pace.due { signedVarint(due) }
        case .clock(let board, let clock):
            begin(.clock, on: board)
            passes(clock.now)
            passes(clock.ungrouped)
        case .schedule(let board, let status):
            begin(.schedule, on: board)
            scheduleStatus(status)
        case .ending(let board, let ending):
            if let board { begin(.boardEnding, on: board) } else { u8(SavedFlowTag.ending.rawValue) }
            varint(ending.source.rawValue)
            u8(ending.kind.rawValue)
            varint(ending.cursor)
            guard board != nil else { return }
            varint(ending.end)
            string(ending.name)
            bool(ending.revives)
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
            let (board, name, serial, turns) = (try varint32(), try string(), try varint(), try passes())
            var pace = GroupPace()
            for index in 0..<GroupPace.mostRates { pace.paidAt[index] = try signedVarint() }
            let flags = try flags(known: 0b11)
            (pace.isBlocked, pace.due) = (flags.has(0), try flags.has(1) ? signedVarint() : nil)
            return .group(board: board, name: name, serial: serial, passes: turns, pace)
        case .clock:
            let board = try varint32()
            var clock = GroupClock()
            (clock.now, clock.ungrouped) = (try passes(), try passes())
            return .clock(board: board, clock)
        case .schedule: return .schedule(board: try varint32(), try scheduleStatus())
        case .ending:
            let ending = try ending()
            guard [.complete, .check, .revive].contains(ending.kind) else { throw WireError("an ending without its board") }
            return .ending(board: nil, ending)
        case .boardEnding:
            let board = try varint32()
            var ending = try ending()
            (ending.end, ending.name, ending.revives) = (try varint(), try string(), try bool())
            return .ending(board: board, ending)
        case .result: return .result(try savedResult())
        }
    }

    private mutating func ending() throws(WireError) -> DependencyEnding {
        var ending = DependencyEnding(DependencySource(rawValue: try varint()), try tag("end of a dependency"))
        ending.cursor = try varint()
        return ending
    }

    private mutating func passes() throws(WireError) -> SIMD8<UInt64> {
        var passes = SIMD8<UInt64>()
        for priority in JobPriority.allCases { passes[Int(priority.rawValue)] = try varint() }
        return passes
    }
}
