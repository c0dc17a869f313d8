import BoardState
import Consensus
import OrderedCollections
import WireFormat

// The rules can't read the disk, so the leader puts into a command what they must know of complete jobs.
extension Engine {
    /// The most jobs that are looked up for one write.
    private static let maxLookups = 256

    /// A write names jobs that are not in memory. Returns true if the leader looks for them on its disk, and then takes it
    /// again. Consecutive operations of an exchange share a search, as long as they are on one board.
    mutating func looksUpJobs(of write: Write) -> Bool {
        guard state.machine.hasForgottenJobs, state.machine.finished != nil || archivePlan(.finished) != nil else { return false }
        var posted: [String: Set<JobID>] = [:]
        var search: (board: String, ids: OrderedSet<JobID>)?
        var write = write
        for (offset, operation) in write.call.command.operations.enumerated() {
            let facts = operation.facts
            guard let board = facts.board else { continue }
            posted[board, default: []].formUnion(facts.newJobs.filter { $0.earlierRun == nil }.map(\.id))
            guard offset >= write.lookedUp else { continue }
            var ids = OrderedSet<JobID>()
            if case .purge(_, let id) = operation { ids = [id] }
            for id in facts.newJobs.lazy.flatMap(\.after) where ids.count < Self.maxLookups {
                if posted[board]?.contains(id) != true, state.machine.lastEvent(of: id, on: board) == nil { ids.append(id) }
            }
            guard !ids.isEmpty else { continue }
            if search == nil { search = (board, []) }
            guard search?.board == board, ids.count + (search?.ids.count ?? 0) <= Self.maxLookups else { break }
            search?.ids.append(contentsOf: ids)
            write.lookedUp = Int16(offset + 1)
        }
        guard let search else { return false }
        let wanted = FinishedSearch(board: search.board, keys: search.ids.map { .job(.init(id: $0)) }, isOutline: true)
        perform(archiveRequests.find(wanted, for: .write(write, term: leader.term), write.client, archiveReadContext))
        return true
    }

    /// Returns true if the leader looks in the archive for ids that a user chose, and then takes the write again. Otherwise the
    /// write names the jobs in memory that have such ids, since the board may forget those before the entry is applied.
    mutating func looksUpChosenJobs(of write: inout Write) -> Bool {
        guard let chosen = write.chosen, state.machine.format.has(.earlierRuns), !state.machine.wasAnswered(write.call),
            state.machine.finished != nil || archivePlan(.finished) != nil
        else { return false }
        if state.machine.hasForgottenJobs, let (search, since) = chosen.nextSearch(for: write.call.command, in: state) {
            // A node that keeps jobs longer than the others must not stop these posts while it is down.
            let end = state.machine.lastPosition + 1
            let start = min(end, max(since, archive.retiredByAllHeard(archiveContext)))
            let purpose = FinishedRead.Purpose.chosen(write, term: leader.term, start..<end)
            perform(archiveRequests.find(search, for: purpose, write.client, archiveReadContext))
            return true
        }
        // The answer will need the results of the jobs that were found.
        if write.call.command.hasEarlierRuns { room.hasMovedResults = true }
        write.call.command.changeNewJobs { job, board in
            guard chosen.isOpen(job.id, on: board), let run = state.machine.runInMemory(of: job, on: board) else { return job }
            var job = job
            job.earlierRun = run
            return job
        }
        return false
    }

    /// Names the positions of a post's complete dependencies, since the board may forget those before the entry is applied.
    ///
    /// `mutating`, or its caller would copy the engine's 5 KiB for each write.
    mutating func resolveCompleteParents(of command: inout Command, _ facts: CommandFacts) {
        guard facts.newJobs.haveDependencies, state.machine.storesFinished, let board = facts.board else { return }
        let jobs = facts.newJobs.flatMap(\.after).compactMap { state.machine.job($0, on: board) }
        let positions = jobs.filter { $0.state == .complete }.map { ($0.id, $0.position) }
        command.resolve(with: [], at: Dictionary(positions) { first, _ in first })
    }
}

extension Command {
    /// Puts into the command what the rules must know of these jobs, since they can't read the disk.
    mutating func resolve(with found: [FinishedJob], at positions: [JobID: UInt64]) {
        func resolved(_ job: NewJob) -> NewJob {
            var job = job
            var parents = job.extras?.values.parents ?? JobParents()
            for id in job.after where !parents.jobs.contains(where: { $0.id == id }) {
                if let position = positions[id] { parents.jobs.append(.init(id: id, position: position)) }
            }
            if !parents.jobs.isEmpty { job.extras = JobExtras.changing(job.extras) { $0.parents = parents } }
            return job
        }
        switch self {
        case .post(let board, let jobs): self = .post(board: board, jobs: jobs.map(resolved))
        case .consume(let claim, let result, let jobs): self = .consume(claim, result: result, followUps: jobs.map(resolved))
        // The jobs were found on the caller's board.
        case .workflow(.record(let want)) where want.childBoard == nil: self = want.mapping(children: resolved)
        case .purge(let board, _): if let job = found.first { self = .purgeFinished(board: board, job) }
        default: break
        }
    }
}
