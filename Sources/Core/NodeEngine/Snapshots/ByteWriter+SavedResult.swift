import BoardState
import WireFormat

private enum SavedResultTag: UInt8 {
    case batch = 1
    case losses = 2
    case formerRule = 3
    case positions = 4
    case deletions = 5
    case tombstone = 6
    case archive = 7
    case storedPurge = 8
    case fullArchive = 9
    case ledger = 10
    case unlistedPurges = 11
    case listedPurge = 12
    case output = 13
    case heirs = 14
}

extension ByteWriter {
    mutating func saved(_ part: SavedResult) {
        switch part {
        case .batch(let board, let group, let batch):
            u8(SavedResultTag.batch.rawValue)
            varint(UInt64(board))
            string(group)
            varint(
                flag(batch.isClosed, 0) | flag(batch.isUncertain, 1) | flag(batch.idleSince != nil, 2)
                    | flag(batch.successes > 0, 3))
            for number in [batch.series, batch.after, batch.posted, batch.lastPurged, batch.lastPurgedFailure] { varint(number) }
            if let time = batch.idleSince { signedVarint(time) }
            if batch.successes > 0 { varint(batch.successes) }
        case .losses(let board, let losses):
            u8(SavedResultTag.losses.rawValue)
            varint(UInt64(board))
            for time in [losses.open, losses.any] { signedVarint(time) }
        case .formerRule(let board, let group, let rule):
            u8(SavedResultTag.formerRule.rawValue)
            varint(UInt64(board))
            string(group)
            groupRules(rule.map { [$0] } ?? [])
        case .positions(let old, let stored, let floor):
            u8(SavedResultTag.positions.rawValue)
            for position in [old, stored] { varint(position) }
            signedVarint(floor)
        case .deletions(let board, let floor):
            u8(SavedResultTag.deletions.rawValue)
            string(board)
            signedVarint(floor)
        case .tombstone(let board, let stone):
            u8(SavedResultTag.tombstone.rawValue)
            string(board)
            varint(flag(stone.part != nil, 0) | flag(stone.completedOn != nil, 1))
            jobID(stone.job)
            varint(stone.position)
            if let number = stone.part { self.part(number) }
            if let time = stone.completedOn { signedVarint(time) }
        case .archive(let part, let plan):
            u8((plan.needsFormatFive ? SavedResultTag.fullArchive : .archive).rawValue)
            archivePlan(plan, of: part)
        case .storedPurge(let operation, let position):
            u8(SavedResultTag.storedPurge.rawValue)
            for number in [operation, position] { varint(number) }
        case .ledger(let start):
            u8(SavedResultTag.ledger.rawValue)
            varint(start)
        case .unlistedPurges(let board, let range):
            u8(SavedResultTag.unlistedPurges.rawValue)
            string(board)
            positions(range)
        case .listedPurge(let purge):
            u8(SavedResultTag.listedPurge.rawValue)
            string(purge.board)
            jobID(purge.job)
            for number in [purge.before, purge.position] { varint(number) }
        case .output(let counters):
            u8(SavedResultTag.output.rawValue)
            for number in [counters.last, counters.droppedThrough] { varint(number) }
            timestamp(counters.droppedJobsEndedBy)
        case .heirs(let position):
            u8(SavedResultTag.heirs.rawValue)
            varint(position)
        }
    }
}

extension ByteReader {
    mutating func savedResult() throws(WireError) -> SavedResult {
        switch try tag("part of batches or deletions") as SavedResultTag {
        case .batch:
            let board = try varint32()
            let group = try string()
            let flags = try flags(known: 0b1111)
            var batch = BoardState.Batch(series: try varint())
            batch.after = try varint()
            batch.posted = try varint()
            batch.lastPurged = try varint()
            batch.lastPurgedFailure = try varint()
            batch.isClosed = flags.has(0)
            batch.isUncertain = flags.has(1)
            if flags.has(2) { batch.idleSince = try signedVarint() }
            if flags.has(3) { batch.successes = try varint() }
            guard flags.has(3) == (batch.successes > 0) else { throw WireError("a field for no successes") }
            return .batch(board: board, group: group, batch)
        case .losses:
            let board = try varint32()
            var losses = BatchLosses()
            losses.open = try signedVarint()
            losses.any = try signedVarint()
            return .losses(board: board, losses)
        case .formerRule:
            let board = try varint32()
            let group = try string()
            let rules = try groupRules()
            guard rules.count <= 1 else { throw WireError("a group with two policies") }
            return .formerRule(board: board, group: group, rules.first)
        case .positions: return .positions(ofOldFormats: try varint(), storedAfter: try varint(), floor: try signedVarint())
        case .deletions: return .deletions(board: try string(), floor: try signedVarint())
        case .tombstone:
            let board = try string()
            let flags = try flags(known: 0b11)
            let stone = Tombstone(
                job: try jobID(), position: try varint(), part: try flags.has(0) ? part() : nil,
                completedOn: try flags.has(1) ? signedVarint() : nil)
            return .tombstone(board: board, stone)
        case .archive: return .archive(try archivePart(), try archivePlan())
        case .storedPurge: return .storedPurge(operation: try varint(), position: try varint())
        case .fullArchive: return .archive(try archivePart(), try fullArchivePlan())
        case .ledger: return .ledger(start: try varint())
        case .unlistedPurges: return .unlistedPurges(board: try string(), try positions())
        case .listedPurge:
            return .listedPurge(.init(board: try string(), job: try jobID(), before: try varint(), position: try varint()))
        case .output:
            var counters = OutputCounters()
            counters.last = try varint()
            counters.droppedThrough = try varint()
            counters.droppedJobsEndedBy = try timestamp()
            return .output(counters)
        case .heirs: return .heirs(after: try varint())
        }
    }
}
