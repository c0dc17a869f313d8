import BoardState
import OrderedCollections

/// The new jobs of a write whose ids a user chose, and how far the archive has been searched for them. See
/// `Docs/Design/Idempotency.md`.
struct ChosenJobs: Sendable {
    private struct Key: Hashable, Sendable {
        let board: String
        let id: JobID
    }

    /// The most ids in one search.
    private static let idsAtOnce = 1024

    /// The archive has no job with that id before this position. A job that was found there has no entry.
    private var absentBefore: [Key: UInt64] = [:]

    /// Nil if the command has no such job.
    @inline(__always)
    init?(_ ids: [JobID], in command: Command) {
        guard !ids.isEmpty else { return nil }
        let ids = Set(ids)
        var absentBefore: [Key: UInt64] = [:]
        command.forEachPost { board, jobs in
            for job in jobs where ids.contains(job.id) { absentBefore[Key(board: board, id: job.id)] = 0 }
        }
        guard !absentBefore.isEmpty else { return nil }
        self.absentBefore = absentBefore
    }

    /// What must be searched for next, and from which position on; nil if each job is in memory, found, or known to be absent.
    func nextSearch(for command: Command, in state: AppliedState) -> (search: FinishedSearch, since: UInt64)? {
        let consumed = consumedSinceSearch(in: state.recentEvents)
        var next: (board: String, ids: OrderedSet<JobID>, since: UInt64)?
        command.forEachPost { board, jobs in
            for job in jobs where next?.board ?? board == board && next?.ids.count ?? 0 < Self.idsAtOnce {
                guard let since = absentBefore[Key(board: board, id: job.id)],
                    since < state.recentEvents.oldestInMemory || consumed.contains(job.id),
                    state.machine.lastEvent(of: job.id, on: board) == nil
                else { continue }
                var search = next.take() ?? (board, [], since)
                search.ids.append(job.id)
                search.since = min(search.since, since)
                next = search
            }
        }
        return next.map { (FinishedSearch(board: $0.board, keys: $0.ids.map { .job(.init(id: $0)) }), $0.since) }
    }

    /// Another copy of a job may be posted, consumed and forgotten while the disk is searched. The events tell.
    private func consumedSinceSearch(in recentEvents: RecentEvents) -> Set<JobID> {
        var position = absentBefore.values.lazy.filter { $0 >= recentEvents.oldestInMemory }.min() ?? recentEvents.nextPosition
        var consumed: Set<JobID> = []
        while position < recentEvents.nextPosition {
            let run = recentEvents.run(from: position)
            for offset in run.indices where run.base.kind(at: offset) == .consumed {
                guard let id = run.base.job(at: offset) else { continue }
                let since = absentBefore[Key(board: run.base.board(at: offset), id: id)]
                if since ?? .max <= run.base.position(at: offset) { consumed.insert(id) }
            }
            position += UInt64(run.count)
        }
        return consumed
    }

    /// Notes what a search of the positions before `end` has found.
    mutating func searched(_ id: JobID, on board: String, before end: UInt64, isFound: Bool) {
        absentBefore[Key(board: board, id: id)] = isFound ? nil : end
    }

    func isOpen(_ id: JobID, on board: String) -> Bool { absentBefore[Key(board: board, id: id)] != nil }
}

extension Command {
    /// Changes the jobs that each operation posts. `change` also gets their board.
    mutating func changeNewJobs(_ change: (NewJob, String) -> NewJob) {
        changeOperations { operation in
            switch operation {
            case .post(let board, let jobs): operation = .post(board: board, jobs: jobs.map { change($0, board) })
            case .consume(let claim, let result, let jobs):
                operation = .consume(claim, result: result, followUps: jobs.map { change($0, claim.board) })
            case .workflow(.record(let want)): operation = want.mapping(children: { change($0, want.boardOfChildren) })
            default: break
            }
        }
    }
}
