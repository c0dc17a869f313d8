import BoardRules
import Jobboard
import Testing

@Suite struct DetailsScanTests {
    /// A node with the jobs 0 to 2,999, of which those from 2,000 on and each 700th match.
    private static func page(_ query: JobsQuery) -> JobsPage {
        let start = Int(query.cursor?.text ?? "0") ?? 0
        let end = min(3000, start + query.limit)
        let time = JobTimestamp(milliseconds: 0)
        let jobs = (start..<end).map { (number: Int) -> Job in
            let isHit: Bool = number >= 2000 || number % 700 == 0
            return Job(
                id: JobID(high: 1, low: UInt64(number)), board: "b", name: "n", details: Array("[\(isHit)]".utf8),
                priority: .normal, createdOn: time, position: UInt64(number), lastModified: time)
        }
        return JobsPage(jobs: jobs, cursor: end < 3000 ? JobsQuery.Cursor(text: "\(end)") : nil, position: 1)
    }

    @Test(arguments: [1, 7, 1000])
    func `each match is on exactly one page`(limit: Int) async throws {
        var query = JobsQuery(board: "b", filter: try JobFilter("details.0=true"), limit: limit)
        var found: [Int] = []
        var scanned = 0
        repeat {
            let page = try await DetailsScan.page(of: query) { (plain: JobsQuery) async throws(JobboardError) -> JobsPage in
                Self.page(plain)
            }
            #expect(page.jobs.count <= limit)
            for job in page.jobs { found.append(Int(job.position)) }
            scanned += page.scanned ?? 0
            query.cursor = page.cursor
        } while query.cursor != nil
        let expected: [Int] = [0, 700, 1400] + Array(2000..<3000)
        #expect(found == expected)
        #expect(scanned == 3000)
    }
}
