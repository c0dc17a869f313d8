import BoardState
import WireFormat

private enum SavedFlowTag: UInt8 {
    case group = 1
    case clock = 2
    case schedule = 3
    case work = 4
    case boardWork = 5
    case result = 6
    case sharedLimit = 7
    case pause = 8
}

extension ByteWriter {
    mutating func saved(_ part: SavedFlow) {
        switch part {
        case .group(let board, let name, let serial, let turns, let pace):
            begin(.group, on: board)
            string(name)
            varint(serial)
            passes(turns)
            self.pace(pace)
        case .sharedLimit(let board, let limit):
            begin(.sharedLimit, on: board)
            groupRule(limit.rule)
            varint(limit.serial)
            passes(limit.clock)
            passes(limit.lag)
            pace(limit.pace.spacing)
            for window in limit.pace.windows {
                varint(UInt64(window.claims.count))
                for claims in window.claims { for number in [claims.time, Int64(claims.count)] { signedVarint(number) } }
            }
        case .pause(let board, let group, let pause):
            begin(.pause, on: board)
            string(group)
            optionalString(pause.reason)
            bool(pause.until != nil)
            if let until = pause.until { timestamp(until) }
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

    private mutating func pace(_ pace: GroupPace) {
        for index in 0..<GroupPace.maxRates { signedVarint(pace.paidAt[index]) }
        varint(flag(pace.isBlocked, 0) | flag(pace.due != nil, 1))
        if let due = pace.due { signedVarint(due) }
    }

    private mutating func passes(_ passes: SIMD8<UInt64>) {
        for priority in JobPriority.allCases { varint(passes[Int(priority.rawValue)]) }
    }
}

extension ByteReader {
    mutating func savedFlow() throws(WireError) -> SavedFlow {
        switch try tag("part of groups or schedules") as SavedFlowTag {
        case .group:
            return .group(board: try varint32(), name: try string(), serial: try varint(), passes: try passes(), try pace())
        case .sharedLimit: return .sharedLimit(board: try varint32(), try sharedLimit())
        case .pause:
            let board = try varint32()
            let group = try string()
            let pause = GroupPause(reason: try optionalString(), until: try bool() ? timestamp() : nil)
            return .pause(board: board, group: group, pause)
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

    private mutating func pace() throws(WireError) -> GroupPace {
        var pace = GroupPace()
        for index in 0..<GroupPace.maxRates { pace.paidAt[index] = try signedVarint() }
        let flags = try flags(known: 0b11)
        pace.isBlocked = flags.has(0)
        pace.due = try flags.has(1) ? signedVarint() : nil
        return pace
    }

    private mutating func sharedLimit() throws(WireError) -> SharedGroupLimit {
        var limit = SharedGroupLimit(rule: try groupRule(), serial: try varint())
        limit.clock = try passes()
        limit.lag = try passes()
        limit.pace.spacing = try pace()
        for _ in limit.rule.policy.rates {
            var claims: [SharedPace.Window.Claims] = []
            for _ in 0..<(try count(minimumSize: 2, maximum: SharedPace.Window.longest)) {
                claims.append(.init(time: try signedVarint(), count: Int(try signedVarint())))
            }
            limit.pace.windows.append(SharedPace.Window(claims))
        }
        return limit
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
