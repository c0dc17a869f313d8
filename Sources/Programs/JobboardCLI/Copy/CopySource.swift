import BoardRules
import CommandSupport
import Jobboard

/// The jobs of one board that a copy is made from: those of another cluster, or of a listing.
struct CopySource {
    let board: String
    /// On the board and in its trash, with their steps.
    private(set) var jobs: [JobID: Job] = [:]
    /// Those to copy; nil for all.
    private(set) var selected: Set<JobID>?
    /// Nil if only jobs are copied.
    private(set) var setup: BoardSetup?
    /// Nil for a listing.
    private(set) var client: JobboardClient?

    init(board: String, listed: [Job]) {
        self.board = board
        jobs = Dictionary(listed.map { ($0.id, $0) }) { first, _ in first }
    }

    /// `filter`: nil for the whole board.
    init(board: String, filter: JobFilter?, in client: JobboardClient) async throws {
        var listed: [Job] = []
        for try await job in client.jobs(states: [.unclaimed, .claimed, .trashed], board: board) { listed.append(job) }
        if let held = listed.first(where: \.isPartial) {
            throw CommandFailure.cannotCopy(
                held.id, "is held, since no reachable node has its details; cancel and purge it first")
        }
        self.init(board: board, listed: try await client.withSteps(listed).filter { $0.state != .complete })
        self.client = client
        // Also with a filter, since it fails for a board that doesn't exist.
        let whole = try await BoardSetup(of: board, in: client)
        guard let filter else {
            setup = whole
            return
        }
        selected = []
        for try await job in client.jobs(matching: filter, board: board) { selected?.insert(job.id) }
    }

    var remedyForParents: String {
        client == nil
            ? "list them too, with --with-steps, or use 'jobboard board copy' if any has finished"
            : "copy them too, unless they are purged or forgotten"
    }

    /// Stands for a job of which only the id is known.
    func unknown(_ id: JobID) -> Job {
        let time = ListedFields.anyTime
        return Job(
            id: id, board: board, name: "", details: [], priority: .normal, createdOn: time, position: 0, lastModified: time)
    }

    func job(_ link: JobLink) async throws -> Job? { try await client?.jobIfKnown(link.id, board: link.board) }

    /// Looks up the parents of these jobs.
    func parentage(of children: [Job]) async throws -> Parentage {
        var parentage = Parentage()
        let unsure = children.filter { $0.hasParts || !$0.singleParents.allSatisfy { jobs[$0] != nil } }
        guard let client else {
            let groups = Dictionary(grouping: jobs.values.filter { $0.ownGroup != nil }, by: \.ownGroup)
            for job in unsure where job.hasParts {
                // Only the count shows that none has finished.
                let parts = groups[job.parentGroup, default: []]
                if job.afterGroup != nil, job.partCount == parts.count { parentage.parts[job.id] = parts.map(\.id) }
            }
            return parentage
        }
        var rest = unsure[...]
        while !rest.isEmpty {
            try await withThrowingTaskGroup(of: (Job, [Job]?).self) { group in
                for job in rest.prefix(64) { group.addTask { (job, try await client.parentsIfKnown(of: job)) } }
                for try await case (let job, let parents?) in group { parentage.add(parents, of: job) }
            }
            rest = rest.dropFirst(64)
        }
        return parentage
    }
}

/// What is known of the parents of the jobs to copy.
struct Parentage {
    /// With their results.
    var complete: [JobID: Job] = [:]
    /// For each job that was posted after a group: those of its jobs that are its parents.
    var parts: [JobID: [JobID]] = [:]

    fileprivate mutating func add(_ parents: [Job], of job: Job) {
        // One with steps has them for an `on_trash` job to undo, and a copy of it would not.
        for parent in parents where parent.state == .complete && !parent.isGone && parent.steps.isEmpty {
            complete[parent.id] = parent
        }
        if job.hasParts { parts[job.id] = parents.dropFirst(job.singleParents.count).map(\.id) }
    }
}

extension Job {
    /// Its parents, apart from those of a group.
    var singleParents: [JobID] { extras?.values.parents?.listed.map(\.id) ?? [] }
    var hasParts: Bool { parentGroup != nil && !isAfterUnknownGroup }

    /// How many jobs of a group are its parents; nil if that is not known.
    var partCount: Int? {
        guard let batch = extras?.values.parents?.batch, let last = batch.through, last >= batch.after else { return nil }
        return Int(clamping: last - batch.after)
    }
}
