import BoardState
import Consensus
import WireFormat

/// Decides which jobs are held because no reachable node has their details, and which are released. Only a leader uses it.
struct DetailsHolds: Sendable {
    /// The answers to claims of such jobs. They are given once those claims have ended.
    var waiting: [(client: ClientReference, response: Response)] = []
    /// How far a pass has got through all jobs, and through the held ones; nil at the end.
    private var jobCursor: Int?
    private var heldCursor: UInt64?
    private var nextPass: UInt64 = 0

    /// The next changes of a pass over the jobs. `lost`: the keys of all details that the node lacks.
    mutating func next(lost: Set<UInt64>, in machine: BoardMachine, now: UInt64, pause: UInt64) -> [JobHold] {
        if jobCursor == nil, heldCursor == nil, now >= nextPass {
            jobCursor = lost.isEmpty ? nil : 0
            heldCursor = machine.heldCount == 0 ? nil : 0
            nextPass = now + pause + UInt64(machine.jobCount / 50)
        }
        if jobCursor != nil { return machine.holds(forKeys: lost, cursor: &jobCursor) }
        guard let position = heldCursor else { return [] }
        let held = machine.heldJobs(after: position, limit: BoardLimits.holds)
        heldCursor = held.last?.job.position
        return held.filter { !lost.contains($0.details.key) }.map { JobHold($0.job, key: $0.details.key, isHeld: false) }
    }
}

extension Outcome {
    /// For the claimed jobs that still lack their details.
    var holds: [JobHold] {
        switch self {
        case .claimed(let jobs):
            jobs.compactMap { job in
                job.detailsReference.map { JobHold(JobLink(job), key: $0.key, isHeld: true, fence: job.fence ?? 0) }
            }
        case .exchanged(let outcomes): outcomes.flatMap(\.holds)
        default: []
        }
    }

    /// No worker may get a job without its details, so a claim leaves those out.
    var withoutHeldJobs: Outcome {
        switch self {
        case .claimed(let jobs) where !jobs.isEmpty && jobs.allSatisfy({ $0.referencedBytes > 0 }):
            // A claim of one job has no empty answer. This code makes every library ask again.
            .refused(JobboardError(.overloaded, "job \(jobs[0].id) is held, since no reachable node has its details; try again"))
        case .claimed(let jobs): .claimed(jobs.filter { $0.referencedBytes == 0 })
        case .exchanged(let outcomes): .exchanged(outcomes.map(\.withoutHeldJobs))
        default: self
        }
    }
}

extension JobLink {
    init(_ job: Job) { self.init(board: job.board, id: job.id, position: job.position) }
}
