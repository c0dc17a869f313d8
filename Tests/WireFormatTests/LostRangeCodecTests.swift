import BoardRules
import Testing

@testable import WireFormat

struct LostRangeCodecTests {
    private static let lost = [LostRange(16..<31), LostRange(900..<901)]

    private func body(of response: Response) -> [UInt8] {
        var frame: [UInt8] = []
        ClientCodec.append(response, number: 5, to: &frame)
        return Array(frame.dropFirst(4))
    }

    /// Each answer as it is with nothing lost, and with a loss.
    private var answers: [(plain: Response, lossy: Response)] {
        let page = JobsPage(jobs: [GoldenSamples.bareJob], cursor: nil, position: 9)
        let preview = BulkPreview(examined: 1, expected: 1, matched: 1, skipped: 0, sample: page.jobs, cursor: nil, position: 9)
        let operation = GoldenSamples.bulkOperation
        var lossy = (page: page, preview: preview, operation: operation)
        lossy.page.lostRanges = Self.lost
        lossy.preview.lostRanges = Self.lost
        lossy.operation.lostRanges = Self.lost
        return [
            (.jobs(page), .jobs(lossy.page)), (.bulkPreview(preview), .bulkPreview(lossy.preview)),
            (.outcome(.bulk(operation)), .outcome(.bulk(lossy.operation))),
            (.replayed(.bulk(operation)), .replayed(.bulk(lossy.operation))),
            (.bulkOperations([operation, operation], position: 9), .bulkOperations([lossy.operation, operation], position: 9)),
            (
                .history(HistoryPage(events: [], isLast: true)),
                .history(HistoryPage(events: [], isLast: true, mayBeOutdated: true))
            ),
        ]
    }

    @Test func `losses arrive, and add only a flag and an ending to an answer`() throws {
        for (plain, lossy) in answers {
            let old = body(of: plain)
            let new = body(of: lossy)
            #expect(try new.withUnsafeBytes { try ClientCodec.decodeResponse($0) } == (5, lossy))
            let changes = zip(old, new).map { $0 ^ $1 }.filter { $0 != 0 }
            #expect(new.count > old.count && (changes == [0b10] || changes.isEmpty), "\(lossy)")
        }
    }

    @Test func `a job's mark arrives in an answer, and is refused in a log or a snapshot`() throws {
        var job = GoldenSamples.bareJob
        job.mayBeOutdated = true
        #expect(try body(of: .job(job)).withUnsafeBytes { try ClientCodec.decodeResponse($0) } == (5, .job(job)))
        var writer = ByteWriter()
        writer.job(job)
        #expect(throws: WireError.self) {
            try writer.bytes.withUnsafeBytes { bytes in
                var reader = ByteReader(bytes)
                return try reader.job()
            }
        }
    }
}
