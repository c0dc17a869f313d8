import BoardRules
package import WireFormat

/// What nodes tell each other about the archive. See `Docs/Formats/Archive.md`.
package enum ArchiveMessage: Sendable, Equatable {
    case report(ArchiveReport)
    case question(UInt64, ArchiveQuestion)
    case answer(UInt64, ArchiveAnswer)

    private enum Tag: UInt8 {
        case forward = 2
        case back = 3
        case last = 4
        case finished = 5
        case copy = 6
        case scan = 7
        case report = 8
        case events = 16
        case records = 17
        case blocks = 18
        case missing = 19
        case unfinished = 20
        case unavailable = 21
        case scanned = 22
    }

    /// Far more than a node has files, or than a question has keys.
    private static let maxItems = 1 << 16

    package var bytes: [UInt8] {
        var writer = ByteWriter()
        switch self {
        case .report(let report): Self.append(report, to: &writer)
        case .question(let number, let question): Self.append(question, number, to: &writer)
        case .answer(let number, let answer): Self.append(answer, number, to: &writer)
        }
        return writer.bytes
    }

    private static func append(_ report: ArchiveReport, to writer: inout ByteWriter) {
        writer.u8(Tag.report.rawValue)
        writer.varint(report.position)
        writer.bool(report[.events].isBacklogged || report[.finished].isBacklogged)
        for inventory in ArchivePart.allCases.map({ report[$0] }) {
            writer.positions(inventory.readable)
            for number in [inventory.end, inventory.retired, inventory.maxBytes, inventory.maxAge, inventory.expiry] {
                writer.varint(number)
            }
            writer.bool(inventory.isShort)
        }
        for number in [report.number, report.heard, report.clock, report.erased] { writer.varint(number) }
        writer.bool(report.wantsSync)
        for part in ArchivePart.allCases {
            writer.positions(report[part].synced)
            writer.bool(report[part].isBacklogged)
        }
        if let room = report.roomForResults { writer.varint(room) }
    }

    private static func append(_ question: ArchiveQuestion, _ number: UInt64, to writer: inout ByteWriter) {
        func head(_ tag: Tag) {
            writer.u8(tag.rawValue)
            writer.varint(number)
        }
        switch question {
        case .forward(let from, let end, let board, let filter):
            head(.forward)
            writer.positions(from..<end)
            writer.optionalString(board)
            writer.filter(filter)
        case .back(let from, let limit):
            head(.back)
            writer.varint(from)
            writer.varint(UInt64(limit))
        case .last(let job, let board, let range):
            head(.last)
            writer.positions(range.positions)
            writer.jobID(job)
            writer.string(board)
        case .finished(let search, let range):
            head(.finished)
            writer.positions(range.positions)
            writer.optionalString(search.board)
            writer.bool(search.isOutline)
            writer.varint(UInt64(search.keys.count))
            for key in search.keys {
                switch key {
                case .job(let job):
                    writer.bool(false)
                    writer.jobID(job.id)
                    writer.varint(job.position)
                case .part(let part):
                    writer.bool(true)
                    writer.part(part)
                }
            }
        case .scan(let scan, let positions):
            head(.scan)
            writer.positions(positions)
            writer.string(scan.board)
            writer.filter(scan.filter)
            writer.signedVarint(scan.time.milliseconds)
            writer.varint(UInt64(scan.limit))
            writer.bool(scan.isNewestFirst)
            writer.bool(scan.shortID != nil)
            if let digits = scan.shortID { writer.varint(UInt64(digits)) }
        case .copy(let part, let positions):
            head(.copy)
            writer.u8(part.rawValue)
            writer.positions(positions)
        }
    }

    private static func append(_ answer: ArchiveAnswer, _ number: UInt64, to writer: inout ByteWriter) {
        func head(_ tag: Tag) {
            writer.u8(tag.rawValue)
            writer.varint(number)
        }
        switch answer {
        case .events(let events, let next):
            head(.events)
            writer.varint(next)
            writer.varint(UInt64(events.count))
            for event in events { writer.event(event) }
        case .finished(let found, let before, _):
            head(.records)
            writer.varint(before)
            writer.varint(UInt64(found.count))
            for record in found {
                writer.bool(record != nil)
                if let record { writer.archived(record) }
            }
        case .scanned(let jobs, let next):
            head(.scanned)
            writer.varint(next)
            writer.varint(UInt64(jobs.count))
            for job in jobs { writer.finished(job) }
        case .blocks(let bytes):
            head(.blocks)
            writer.longByteString(bytes)
        case .missing: head(.missing)
        case .unfinished(let before):
            head(.unfinished)
            writer.varint(before)
        case .unavailable: head(.unavailable)
        }
    }

    /// Accepts any bytes.
    package static func decode(_ bytes: UnsafeRawBufferPointer) throws(WireError) -> ArchiveMessage {
        var reader = ByteReader(bytes)
        let tag: Tag = try reader.tag("message about the archive")
        let number: UInt64 = try reader.varint()
        let message: ArchiveMessage
        switch tag {
        case .report: message = .report(try report(at: number, &reader))
        case .forward:
            let positions = try reader.positions()
            let board = try reader.optionalString()
            message = .question(
                number, .forward(from: positions.lowerBound, end: positions.upperBound, board: board, try reader.filter()))
        case .back: message = .question(number, .back(from: try reader.varint(), limit: Int(try reader.varint32())))
        case .last:
            let range = SearchRange(try reader.positions())
            message = .question(number, .last(of: try reader.jobID(), board: try reader.string(), range))
        case .finished:
            let range = SearchRange(try reader.positions())
            message = .question(number, .finished(try search(&reader), range))
        case .scan:
            let positions = try reader.positions()
            let board = try reader.string()
            let filter = try reader.filter()
            let time = JobTimestamp(milliseconds: try reader.signedVarint())
            let limit = Int(try reader.varint32())
            var scan = FinishedScan(board: board, filter: filter, time: time, limit: limit)
            scan.isNewestFirst = try reader.bool()
            scan.shortID = try reader.bool() ? reader.varint32() : nil
            message = .question(number, .scan(scan, positions))
        case .scanned:
            let next = try reader.varint()
            var jobs = [FinishedJob]()
            for _ in 0..<(try reader.count(minimumSize: 1, maximum: maxItems)) { jobs.append(try reader.finished()) }
            message = .answer(number, .scanned(jobs, next: next))
        case .copy: message = .question(number, .copy(try reader.archivePart(), try reader.positions()))
        case .events:
            let next = try reader.varint()
            var events = [JobEvent]()
            for _ in 0..<(try reader.count(minimumSize: 1, maximum: maxItems)) { events.append(try reader.event()) }
            message = .answer(number, .events(events, next: next))
        case .records:
            let before = try reader.varint()
            var found = [FinishedJob?]()
            for _ in 0..<(try reader.count(minimumSize: 1, maximum: maxItems)) {
                found.append(try reader.bool() ? try reader.archived() : nil)
            }
            message = .answer(number, .finished(found, before: before, FinishedReach()))
        case .blocks: message = .answer(number, .blocks(Array(try reader.longView())))
        case .missing: message = .answer(number, .missing)
        case .unfinished: message = .answer(number, .unfinished(before: try reader.varint()))
        case .unavailable: message = .answer(number, .unavailable)
        }
        try reader.finish()
        return message
    }

    private static func report(at position: UInt64, _ reader: inout ByteReader) throws(WireError) -> ArchiveReport {
        var report = ArchiveReport()
        report.position = position
        // Whether any part is backlogged, which each part repeats below.
        _ = try reader.bool()
        for part in ArchivePart.allCases {
            var inventory = ArchiveReport.Inventory()
            inventory.readable = try reader.positions(maxRanges: maxItems)
            inventory.end = try reader.varint()
            inventory.retired = try reader.varint()
            inventory.maxBytes = try reader.varint()
            inventory.maxAge = try reader.varint()
            inventory.expiry = try reader.varint()
            inventory.isShort = try reader.bool()
            report[part] = inventory
        }
        report.number = try reader.varint()
        report.heard = try reader.varint()
        report.clock = try reader.varint()
        report.erased = try reader.varint()
        report.wantsSync = try reader.bool()
        for part in ArchivePart.allCases {
            report[part].synced = try reader.positions(maxRanges: maxItems)
            report[part].isBacklogged = try reader.bool()
        }
        if reader.remaining > 0 { report.roomForResults = try reader.varint() }
        return report
    }

    private static func search(_ reader: inout ByteReader) throws(WireError) -> FinishedSearch {
        var search = FinishedSearch(board: try reader.optionalString(), keys: [], isOutline: try reader.bool())
        for _ in 0..<(try reader.count(minimumSize: 3, maximum: maxItems)) {
            let isPart = try reader.bool()
            search.keys.append(
                isPart ? .part(try reader.part()) : .job(.init(id: try reader.jobID(), position: try reader.varint())))
        }
        return search
    }
}
