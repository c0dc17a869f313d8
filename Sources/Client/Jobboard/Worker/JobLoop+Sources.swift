import BoardRules

/// A claim is for one board and at most one name, so a loop with several makes several claims.
extension JobLoop {
    private typealias Source = (board: String?, name: String?)

    func claimNext(_ count: Int, _ session: JobSession) async throws(JobboardError) -> [Job] {
        let names: [String?] = jobNames.isEmpty ? [nil] : jobNames
        let sources: [Source] = ([configuration.board] + configuration.otherBoards).flatMap { board in names.map { (board, $0) } }
        guard sources.count > 1 else { return try await claim(count, from: sources[0], wait: configuration.wait, session) }
        // In random order, so that a busy source starves no other. With `inOrder`, only among the names of each board.
        var order: [Source] = sources
        let span = configuration.inOrder ? names.count : order.count
        for start in stride(from: 0, to: order.count, by: span) { order[start..<start + span].shuffle() }
        var jobs: [Job] = []
        for source in order {
            do throws(JobboardError) {
                jobs += try await claim(count - jobs.count, from: source, wait: .zero, session)
            } catch {
                if jobs.isEmpty { throw error }
                break
            }
            if jobs.count >= (configuration.inOrder ? count : 1) { break }
        }
        if !jobs.isEmpty { return jobs }
        // Several sources may answer at once, and must not exceed the session's claims. The next claim fills the batch.
        return try await firstClaim(batching == nil ? count : 1, from: sources, session).get()
    }

    /// Waits at all sources at once, and gives back the jobs of any but the first to answer.
    private func firstClaim(_ count: Int, from sources: [Source], _ session: JobSession) async -> Result<[Job], JobboardError> {
        await withTaskGroup(of: Result<[Job], JobboardError>.self) { group in
            for source in sources {
                group.addTask {
                    do throws(JobboardError) {
                        return .success(try await claim(count, from: source, wait: configuration.wait, session))
                    } catch {
                        return .failure(error)
                    }
                }
            }
            var first = await group.next() ?? .success([])
            group.cancelAll()
            for await case .success(let jobs) in group where !jobs.isEmpty {
                if (try? first.get())?.isEmpty == false {
                    for job in jobs { await abandon(unstarted: job) }
                } else {
                    first = .success(jobs)
                }
            }
            return first
        }
    }

    private func claim(_ count: Int, from source: Source, wait: Duration, _ session: JobSession) async throws(JobboardError)
        -> [Job]
    {
        try await board.claimForWorker(
            worker, count: count, wait: wait, session: session, priorities: configuration.priorities, name: source.name,
            board: source.board)
    }
}
