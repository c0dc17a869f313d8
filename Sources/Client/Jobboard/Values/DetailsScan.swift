package import BoardRules

/// Makes one page of a listing with conditions about details, from pages of the listing without them.
///
/// It reads one page at a time, which a node limits to about 1 MiB. Its cursor is always one that the node gave, so it skips
/// and repeats no more than any listing does.
package enum DetailsScan {
    private static let mostPages = 16
    private static let longest = Duration.seconds(1)
    private static let pageJobs = 1000

    package static func page(
        of query: JobsQuery, fetch: @Sendable (JobsQuery) async throws(JobboardError) -> JobsPage
    ) async throws(JobboardError) -> JobsPage {
        guard query.filter.searchesDetails else { return try await fetch(query) }
        let matcher = DetailsMatcher(query.filter)
        let began = ContinuousClock.now
        var plain = query
        plain.filter = query.filter.withoutDetails
        plain.isBrief = false
        var found = JobsPage(jobs: [], cursor: query.cursor, position: 0)
        var scanned = 0
        var bytes = 0
        // The first page has the caller's limit, so it always fits, and each call moves on.
        for _ in 0..<mostPages {
            let page = try await fetch(plain)
            let matches = await offsets(in: page.jobs, takenBy: matcher)
            let room = query.limit - found.jobs.count
            guard matches.count <= room else {
                // Only the node can make a cursor, so ask again for the part that fits.
                plain.limit = matches[room]
                continue
            }
            for offset in matches {
                var job = page.jobs[offset]
                bytes += job.answerBytes
                if query.isBrief { job.details = [] }
                found.jobs.append(job)
            }
            scanned += page.jobs.count
            for job in page.jobs where job.details.isEmpty {
                // In memory, a complete job has no details.
                if job.isPartial || (job.state == .complete && !query.isStored) { found.unreadable += 1 }
            }
            let matched = Set(matches)
            found.unreadable += page.jobs.indices.count { !matched.contains($0) && CeleryMessage.isOpaque(page.jobs[$0].details) }
            found.lostRanges.merge(page.lostRanges)
            found.cursor = page.cursor
            found.position = page.position
            let isFull = found.jobs.count == query.limit || bytes >= BoardLimits().pageBytes
            if page.cursor == nil || isFull || ContinuousClock.now - began >= longest { break }
            plain.cursor = page.cursor
            plain.limit = min(pageJobs, 8 * plain.limit)
        }
        found.scanned = scanned
        return found
    }

    /// In a task of its own, since the caller may run on an event loop.
    private static func offsets(in jobs: [Job], takenBy matcher: DetailsMatcher) async -> [Int] {
        let task = Task<[Int], Never>.detached {
            var offsets: [Int] = []
            var bytes = 0
            for offset in jobs.indices {
                let details = jobs[offset].details
                if matcher.takes(details) || CeleryMessage.unwrapped(details).map(matcher.takes) == true {
                    offsets.append(offset)
                }
                bytes += jobs[offset].details.count
                guard bytes >= 256 << 10 else { continue }
                bytes = 0
                await Task<Never, Never>.yield()
            }
            return offsets
        }
        return await task.value
    }
}
