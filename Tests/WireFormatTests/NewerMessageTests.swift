import BoardRules
import Testing
import WireFormat

/// Messages of a version that does not exist yet, made up by hand.
struct NewerMessageTests {
    /// A body as a newer sender writes it: `number` 5, and whatever follows the tag.
    private func request(tag: UInt8, flags: UInt64, _ fields: (inout ByteWriter) -> Void) -> [UInt8] {
        var writer = ByteWriter()
        writer.u8(tag)
        writer.varint(5)
        writer.varint(flags)
        fields(&writer)
        return writer.bytes
    }

    private func error(of body: [UInt8]) -> WireError? {
        do {
            _ = try body.withUnsafeBytes { try ClientCodec.decodeRequest($0) }
            return nil
        } catch {
            return error as? WireError
        }
    }

    @Test func `fields 8 to 15 of a request's envelope are skipped, all others must be known`() throws {
        let status = request(tag: 6, flags: 1 << 8 | 1 << 15) { writer in
            writer.byteString([1, 2, 3])
            writer.byteString([])
            writer.bool(true)
        }
        let read = try status.withUnsafeBytes { try ClientCodec.decodeRequest($0) }
        #expect(read.number == 5 && read.request == .read(.status, fresh: true))
        for bit in [1, 7, 16, 63] as [UInt64] {
            let body = request(tag: 6, flags: 1 << bit) { $0.bool(true) }
            #expect(error(of: body) == .newer("unknown field \(bit) of the request's envelope"))
        }
    }

    @Test func `chosen ids and brief lists travel in fields that older nodes skip`() throws {
        let id = JobID(high: 1, low: 2)
        var job = NewJob(id: id, name: "a")
        job.earlierRun = EarlierRun(
            position: 7, hasOtherContent: true,
            completion: .init(
                createdOn: JobTimestamp(milliseconds: 1), completedOn: JobTimestamp(milliseconds: 1), resultBytes: 9))
        var query = JobsQuery(board: "b")
        query.isBrief = true
        let post = Request.write(SessionCommand(operation: .post(board: "b", jobs: [job])), Sending(term: 1, chosenIDs: [id]))
        for (request, flags) in [(post, [0x80, 2]), (.read(.jobs(query), fresh: true), [0x80, 4])] as [(Request, [UInt8])] {
            var frame: [UInt8] = []
            ClientCodec.append(request, number: 5, to: &frame)
            let body = Array(frame.dropFirst(4))
            let read = try body.withUnsafeBytes { try ClientCodec.decodeRequest($0) }
            #expect(Array(body[2..<4]) == flags && read.request == request)
        }
    }

    @Test func `an unknown request, flag or command can be answered under its number`() throws {
        let unknown: [[UInt8]] = [
            request(tag: 99, flags: 0) { $0.raw([1, 2, 3]) },
            // A count with an unknown flag.
            request(tag: 5, flags: 0) { $0.raw([1, 0x40, 1, 0x62, 7]) },
            // A write with an unknown command.
            request(tag: 1, flags: 0) { $0.raw([0, 1, 0, 99, 1, 1, 1]) },
        ]
        for body in unknown {
            #expect(error(of: body)?.isNewer == true)
            #expect(try body.withUnsafeBytes { try ClientCodec.number(of: $0) } == 5)
        }
        // Damage is something else.
        #expect(error(of: request(tag: 5, flags: 0) { $0.raw([1, 0]) })?.isNewer == false)
    }

    /// Adds a flag and bytes to an item of an answer, as a newer node would. The item begins at `offset` with its length.
    private func extended(_ body: [UInt8], itemAt offset: Int) -> [UInt8] {
        var body = body
        let length = body[offset..<offset + 4].reversed().reduce(0) { $0 << 8 | Int($1) }
        // The flags have one byte here. A newer flag is beyond those that this version knows.
        body.insert(contentsOf: [0xde, 0xad, 0xbe], at: offset + 4 + length)
        body.replaceSubrange(offset + 4...offset + 4, with: [body[offset + 4] | 0x80, 0x80, 0x80, 0x80, 0x80, 0x01])
        let longer = UInt32(length + 8)
        for byte in 0..<4 { body[offset + byte] = UInt8(truncatingIfNeeded: longer >> UInt32(8 * byte)) }
        return body + [0xff, 0xff]
    }

    @Test func `what a newer node adds to jobs, events and answers is skipped`() throws {
        let job = GoldenSamples.bareJob
        let answers: [(Response, Int)] = [
            (.job(job), 2), (.outcome(.changed(job)), 2), (.outcome(.claimed([job, job])), 3),
            (.outcome(.posted([job, job], duplicates: [false, true])), 4),
        ]
        for (response, offset) in answers {
            let longer = extended(body(of: response, number: 5), itemAt: offset)
            #expect(try longer.withUnsafeBytes { try ClientCodec.decodeResponse($0) } == (5, response))
        }
        let event = GoldenSamples.event
        let batch = Response.events(EventBatch(after: .init(text: "a"), events: [event, event], through: .init(text: "b")))
        let longer = extended(body(of: batch, number: 5), itemAt: 7)
        #expect(try longer.withUnsafeBytes { try ClientCodec.decodeResponse($0) } == (5, batch))
    }

    @Test func `an event of an unknown kind has its number for a name`() throws {
        let event = GoldenSamples.event
        let new = JobEvent(
            position: event.position, kind: JobEvent.Kind(rawValue: 99), time: event.time, board: event.board, job: event.job,
            name: event.name)
        let batch = Response.events(EventBatch(after: .init(text: "a"), events: [new], through: .init(text: "b")))
        #expect(try body(of: batch, number: 5).withUnsafeBytes { try ClientCodec.decodeResponse($0) } == (5, batch))
        #expect(new.kind.name == "UNKNOWN_99" && !new.kind.isKnown)
        #expect(JobEvent.Kind(name: "UNKNOWN_99") == nil)
        for kind in JobEvent.Kind.allCases { #expect(kind.isKnown && JobEvent.Kind(name: kind.name) == kind) }
    }

    @Test func `an unknown answer names the request that it is for`() throws {
        let body = [99, 5, 1, 2, 3] as [UInt8]
        #expect(throws: WireError.newer("unknown response 99")) {
            try body.withUnsafeBytes { _ = try ClientCodec.decodeResponse($0) }
        }
        #expect(try body.withUnsafeBytes { try ClientCodec.number(of: $0) } == 5)
    }

    @Test func `an unknown reason to ask elsewhere is read as not here`() throws {
        var bytes = body(of: .elsewhere(Elsewhere(.frozen, addresses: ["h:1"])), number: 5)
        bytes[2] = 77
        let read = try bytes.withUnsafeBytes { try ClientCodec.decodeResponse($0) }
        #expect(read.response == .elsewhere(Elsewhere(.notHere, addresses: ["h:1"])))
    }
}
