import BoardRules
import Testing

@testable import WireFormat

struct BulkNoticeCodecTests {
    private func body(of preview: BulkPreview) -> [UInt8] {
        var frame: [UInt8] = []
        ClientCodec.append(Response.bulkPreview(preview), number: 5, to: &frame)
        return Array(frame.dropFirst(4))
    }

    @Test func `notices add only a flag and an ending to a preview, which earlier clients skip`() throws {
        let plain = BulkPreview(examined: 2, expected: 2, matched: 2, skipped: 1, sample: [], cursor: nil, position: 9)
        var noticed = plain
        noticed.notices.warnings = [BulkNotice(job: GoldenSamples.bareJob.id, kind: "copy", text: "a", more: 300)]
        noticed.notices.refusals = [BulkNotice(job: GoldenSamples.bareJob.id, kind: "duplicate", text: "b")]
        let old = body(of: plain)
        let new = body(of: noticed)
        #expect(try new.withUnsafeBytes { try ClientCodec.decodeResponse($0) } == (5, .bulkPreview(noticed)))
        let changes = zip(old, new).map { $0 ^ $1 }.filter { $0 != 0 }
        #expect(changes == [0b100])
    }

    @Test(arguments: [StepReset.keepSteps, .afresh, .fromStep("charge")])
    func `a reset reaches a preview, and never the log`(reset: StepReset) throws {
        let plain = BulkRequest(board: "b", filter: JobFilter(), action: .restore)
        var want = plain
        want.reset = reset
        var query = ByteWriter()
        var logged = ByteWriter()
        var loggedPlain = ByteWriter()
        query.bulkPreview(want, from: nil)
        logged.bulkRequest(want)
        loggedPlain.bulkRequest(plain)
        let read = try query.bytes.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            return try reader.bulkPreviewQuery()
        }
        #expect(read == .bulkPreview(want, from: nil) && logged.bytes == loggedPlain.bytes)
    }
}
