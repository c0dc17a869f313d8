import BoardRules
import Primitives

extension ClientCodec {
    private enum Tag: UInt8 {
        case sessionOpened = 1
        case sessionClosed = 2
        case posted = 3
        case claimed = 4
        case changed = 5
        case refused = 6
        case job = 7
        case owner = 8
        case jobs = 9
        case count = 10
        case status = 11
        case ready = 12
        case watching = 13
        case events = 14
        case failed = 15
        case elsewhere = 16
        case digest = 17
        case otherTerm = 18
        case boards = 19
        case alive = 20
        case sessions = 21
        case entities = 22
        case replayed = 23
        case exchanged = 24
        /// Only in an exchange.
        case created = 25
        case done = 30
        case board = 31
        case history = 40
        case explanation = 50
        case claimExplanation = 51
        case bulk = 60
        case bulkOperations = 61
        case bulkPreview = 62
        case caller = 80
        case backup = 90
        case flow = 100
        case output = 110
        case request = 111
    }

    /// Appends a response's whole frame.
    package static func append(_ response: Response, number: UInt64, to output: inout [UInt8]) {
        ByteWriter.onStack { writer in
            append(response, number: number, to: &writer)
            writer.append(to: &output)
        }
    }

    package static func append(_ response: Response, number: UInt64, to writer: inout ByteWriter) {
        let frame = writer.beginFrame()
        writer.u8(tag(response).rawValue)
        writer.varint(number)
        switch response {
        case .outcome(let outcome): append(outcome, to: &writer)
        case .replayed(let outcome):
            writer.u8(tag(of: outcome).rawValue)
            append(outcome, to: &writer)
        case .job(let job): writer.answered(job)
        case .owner(let owner): writer.optionalString(owner)
        case .jobs(let page): append(page, to: &writer)
        case .count(let count): writer.varint(count)
        case .boards(let page): writer.boards(page)
        case .board(let board): writer.status(board)
        case .explanation(let explanation): writer.explanation(explanation)
        case .claimExplanation(let explanation): writer.explanation(explanation)
        case .sessions(let page): writer.sessions(page)
        case .entities(let page): writer.entities(page)
        case .alive(let session, let milliseconds, let fences, let jobs):
            writer.varint(session)
            writer.varint(UInt64(milliseconds))
            writer.varint(UInt64(fences.count))
            for fence in fences { writer.varint(fence) }
            writer.varint(UInt64(jobs.count))
            for job in jobs {
                writer.string(job.board)
                writer.jobID(job.id)
            }
        case .history(let page): writer.history(page)
        case .bulkOperations(let operations, let position):
            writer.varint(position)
            writer.bulkOperations(operations)
        case .bulkPreview(let preview): writer.bulkPreview(preview)
        case .status(let status): writer.status(status)
        case .digest(let index, let digest):
            writer.varint(index)
            writer.u64(digest)
        case .caller(let grant): writer.grant(grant)
        case .backup(let piece): writer.byteString(piece)
        case .flow(let answer): writer.flowAnswer(answer)
        case .output(let page): writer.outputPage(page)
        case .request(let status): writer.requestStatus(status)
        case .ready(let ready): writer.bool(ready)
        case .watching(let cursor): writer.string(cursor.text)
        case .events(let batch): writer.events(batch)
        case .failed(let error): writer.error(error)
        case .elsewhere(let elsewhere): append(elsewhere, to: &writer)
        case .otherTerm(let term): writer.varint(term)
        }
        writer.endFrame(frame)
    }

    /// Reads a response's body, and skips what a newer node adds at the end of the response, of a job or of an event. Throws an
    /// error that `isNewer` if the rest can't be read for want of that; it has the `number` of the request.
    package static func decodeResponse(
        _ body: UnsafeRawBufferPointer
    ) throws(WireError) -> (number: UInt64, response: Response) {
        var reader = ByteReader(body, skipsUnknown: true)
        let tag: Tag = try reader.tag("response")
        let number = try reader.varint()
        let response = try decodeResponse(tag, &reader)
        try reader.finish()
        return (number, response)
    }

    private static func tag(of outcome: Outcome) -> Tag {
        switch outcome {
        case .sessionOpened: .sessionOpened
        case .sessionClosed: .sessionClosed
        case .posted: .posted
        case .claimed: .claimed
        case .changed: .changed
        case .done: .done
        case .bulk: .bulk
        case .refused: .refused
        case .exchanged: .exchanged
        case .created: .created
        }
    }

    private static func tag(_ response: Response) -> Tag {
        switch response {
        case .outcome(let outcome): tag(of: outcome)
        case .replayed: .replayed
        case .job: .job
        case .owner: .owner
        case .jobs: .jobs
        case .count: .count
        case .boards: .boards
        case .board: .board
        case .explanation: .explanation
        case .claimExplanation: .claimExplanation
        case .sessions: .sessions
        case .entities: .entities
        case .alive: .alive
        case .history: .history
        case .bulkOperations: .bulkOperations
        case .bulkPreview: .bulkPreview
        case .status: .status
        case .digest: .digest
        case .caller: .caller
        case .backup: .backup
        case .flow: .flow
        case .output: .output
        case .request: .request
        case .ready: .ready
        case .watching: .watching
        case .events: .events
        case .failed: .failed
        case .elsewhere: .elsewhere
        case .otherTerm: .otherTerm
        }
    }

    private static func decodeResponse(_ tag: Tag, _ reader: inout ByteReader) throws(WireError) -> Response {
        switch tag {
        case .sessionOpened: return .outcome(.sessionOpened(try reader.varint()))
        case .sessionClosed: return .outcome(.sessionClosed)
        case .posted: return .outcome(try decodePosted(&reader))
        case .claimed: return .outcome(.claimed(try reader.jobs()))
        case .changed: return .outcome(.changed(try reader.answeredJob()))
        case .done: return .outcome(.done)
        case .bulk: return .outcome(.bulk(try reader.answeredOperation()))
        case .refused: return .outcome(.refused(try reader.error()))
        case .exchanged: return .outcome(try decodeExchanged(&reader))
        case .created: throw WireError("an operation's outcome without an exchange")
        case .replayed: return .replayed(try decodeReplayed(&reader))
        case .job: return .job(try reader.answeredJob())
        case .owner: return .owner(try reader.optionalString())
        case .jobs: return .jobs(try decodePage(&reader))
        case .count: return .count(try reader.varint())
        case .boards: return .boards(try reader.boards())
        case .board: return .board(try reader.boardStatus())
        case .explanation: return .explanation(try reader.jobExplanation())
        case .claimExplanation: return .claimExplanation(try reader.claimExplanation())
        case .sessions: return .sessions(try reader.sessions())
        case .entities: return .entities(try reader.entities())
        case .alive: return try decodeAlive(&reader)
        case .history: return .history(try reader.historyPage())
        case .bulkOperations:
            let position = try reader.varint()
            return .bulkOperations(try reader.bulkOperations(), position: position)
        case .bulkPreview: return .bulkPreview(try reader.bulkPreview())
        case .status: return .status(try reader.status())
        case .digest: return .digest(index: try reader.varint(), try reader.u64())
        case .caller: return .caller(try reader.grant())
        case .backup: return .backup(try reader.byteString())
        case .flow: return .flow(try reader.flowAnswer())
        case .output: return .output(try reader.outputPage())
        case .request: return .request(try reader.requestStatus())
        case .ready: return .ready(try reader.bool())
        case .watching: return .watching(after: JobEvent.Cursor(text: try reader.string()))
        case .events: return .events(try reader.events())
        case .failed: return .failed(try reader.error())
        case .elsewhere: return .elsewhere(try decodeElsewhere(&reader))
        case .otherTerm: return .otherTerm(try reader.varint())
        }
    }

    private static func decodeReplayed(_ reader: inout ByteReader) throws(WireError) -> Outcome {
        let tag: Tag = try reader.tag("outcome")
        switch tag {
        case .posted: return try decodePosted(&reader)
        case .claimed: return .claimed(try reader.jobs())
        case .changed: return .changed(try reader.answeredJob())
        case .done: return .done
        case .bulk: return .bulk(try reader.answeredOperation())
        case .exchanged: return try decodeExchanged(&reader)
        default: throw WireError("an answer of kind \(tag.rawValue) is replayed, and had no effect")
        }
    }

    private static func decodeExchanged(_ reader: inout ByteReader) throws(WireError) -> Outcome {
        let count = try reader.count(minimumSize: 2, maximum: AnswerBounds.operations)
        var outcomes: [Outcome] = []
        outcomes.reserveCapacity(count)
        for _ in 0..<count {
            let tag: Tag = try reader.tag("outcome")
            switch tag {
            case .created: outcomes.append(.created(position: try reader.varint(), time: try reader.timestamp()))
            case .posted: outcomes.append(try decodePosted(&reader))
            case .claimed: outcomes.append(.claimed(try reader.jobs()))
            case .changed: outcomes.append(.changed(try reader.answeredJob()))
            // An item, so that a later version can add fields to an error.
            case .refused:
                var item = try reader.item()
                outcomes.append(.refused(try item.error()))
            default: throw .newer("an operation's outcome of kind \(tag.rawValue)")
            }
        }
        return .exchanged(outcomes)
    }

    private static func decodeAlive(_ reader: inout ByteReader) throws(WireError) -> Response {
        let session = try reader.varint()
        let milliseconds = try reader.varint32()
        var fences: [UInt64] = []
        for _ in 0..<(try reader.count(minimumSize: 1, maximum: AnswerBounds.sessionClaims)) {
            fences.append(try reader.varint())
        }
        var jobs: [ClaimedJob] = []
        for _ in 0..<(reader.remaining == 0 ? 0 : try reader.count(minimumSize: 17, maximum: fences.count)) {
            jobs.append(ClaimedJob(board: try reader.string(), id: try reader.jobID()))
        }
        return .alive(session: session, milliseconds: milliseconds, fences: fences, jobs: jobs)
    }

    private static func append(_ outcome: Outcome, to writer: inout ByteWriter) {
        switch outcome {
        case .sessionOpened(let session):
            writer.varint(session)
        case .sessionClosed, .done:
            break
        case .posted(let jobs, let duplicates):
            precondition(jobs.count == duplicates.count, "\(jobs.count) jobs posted, \(duplicates.count) marks")
            writer.varint(UInt64(jobs.count))
            writer.reserve(for: jobs)
            for (job, duplicate) in zip(jobs, duplicates) {
                writer.bool(duplicate)
                writer.answered(job)
            }
        case .claimed(let jobs):
            writer.jobs(jobs)
        case .changed(let job):
            writer.answered(job)
        case .bulk(let operation): writer.answered(operation)
        case .refused(let error):
            writer.error(error)
        case .created(let position, let time):
            writer.varint(position)
            writer.timestamp(time)
        case .exchanged(let outcomes):
            writer.varint(UInt64(outcomes.count))
            outcomes.lendEach { outcome in
                let tag = tag(of: outcome)
                writer.u8(tag.rawValue)
                let item = tag == .refused ? writer.beginFrame() : nil
                append(outcome, to: &writer)
                if let item { writer.endFrame(item) }
            }
        }
    }

    private static let oneNew = [false]

    private static func decodePosted(_ reader: inout ByteReader) throws(WireError) -> Outcome {
        let count = try reader.count(minimumSize: 1 + ByteReader.smallestJob, maximum: AnswerBounds.jobs)
        if count == 1 {
            let duplicates = try reader.bool() ? [true] : oneNew
            return .posted([try reader.answeredJob()], duplicates: duplicates)
        }
        var jobs: [Job] = []
        var duplicates: [Bool] = []
        jobs.reserveCapacity(count)
        duplicates.reserveCapacity(count)
        for _ in 0..<count {
            duplicates.append(try reader.bool())
            jobs.append(try reader.answeredJob())
        }
        return .posted(jobs, duplicates: duplicates)
    }

    private static func append(_ page: JobsPage, to writer: inout ByteWriter) {
        writer.varint(flag(page.cursor != nil, 0) | flag(!page.lostRanges.isEmpty, 1))
        writer.varint(page.position)
        if let cursor = page.cursor { writer.string(cursor.text) }
        writer.jobs(page.jobs)
        writer.lostRanges(page.lostRanges)
    }

    private static func decodePage(_ reader: inout ByteReader) throws(WireError) -> JobsPage {
        let flags = try reader.flags(known: 0b11)
        let position = try reader.varint()
        let cursor = try flags.has(0) ? JobsQuery.Cursor(text: reader.string()) : nil
        var page = JobsPage(jobs: try reader.jobs(), cursor: cursor, position: position)
        if flags.has(1) { page.lostRanges = try reader.lostRanges() }
        return page
    }

    private static func append(_ elsewhere: Elsewhere, to writer: inout ByteWriter) {
        writer.u8(elsewhere.reason.rawValue)
        writer.varint(UInt64(elsewhere.retryMilliseconds))
        writer.varint(UInt64(elsewhere.addresses.count))
        for address in elsewhere.addresses { writer.string(address) }
    }

    private static func decodeElsewhere(_ reader: inout ByteReader) throws(WireError) -> Elsewhere {
        let reason = Elsewhere.Reason(rawValue: try reader.u8()) ?? .notHere
        var elsewhere = Elsewhere(reason, addresses: [], retryMilliseconds: try reader.varint32())
        for _ in 0..<(try reader.count(minimumSize: 1, maximum: Elsewhere.maximumCount)) {
            elsewhere.addresses.append(try reader.string())
        }
        return elsewhere
    }
}
